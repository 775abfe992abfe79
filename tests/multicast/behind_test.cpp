// SPDX-License-Identifier: Apache-2.0
// Members that have missed more than caches hold.
#include "tests/multicast/lab.hpp"

namespace boato::lab {
namespace {

using std::chrono::milliseconds;
using std::chrono::seconds;
using testing::ElementsAre;
using testing::Pair;

CoreConfig caches_of(std::size_t batches) {
  CoreConfig config;
  config.cache.batches_max = batches;
  return config;
}

// Peer 0 publishes, and peer 3 is sent the events with these numbers alone.
void publish_past(Lab& lab, TopicTag tag, int events, const std::set<int>& that_come) {
  for (int number = 1; number <= events; ++number) {
    lab.drop = [comes = that_come.contains(number)](const Lab::Packet& packet, wire::Kind kind) {
      return packet.to == 3 && (kind == wire::Kind::repair || (kind == wire::Kind::cast && !comes));
    };
    lab.publish(0, tag, "x");
    lab.pass(milliseconds{5});
  }
  lab.drop = nullptr;
}

std::vector<std::pair<std::uint64_t, std::uint64_t>> gaps_of(const Lab::Peer& peer) {
  std::vector<std::pair<std::uint64_t, std::uint64_t>> gaps;
  for (const GapNotice& gap : peer.gaps) gaps.emplace_back(gap.first.raw(), gap.last.raw());
  return gaps;
}

TEST(FarBehind, AllThatIsForgottenIsToldWithinSecondsAndTheRestComes) {
  Lab lab{4, caches_of(10)};
  const TopicTag tag = lab.all_subscribe(0);

  publish_past(lab, tag, 40, {1, 10, 20});
  lab.pass(seconds{15});

  EXPECT_THAT(gaps_of(lab.at(3)), ElementsAre(Pair(2, 9), Pair(11, 19), Pair(21, 30)));
  EXPECT_EQ(lab.at(3).got.size(), 13U);
}

TEST(FarBehind, NobodyButItsPublisherSaysThatAnEventIsForgotten) {
  Lab lab{4};
  const TopicTag tag = lab.all_subscribe(0);
  publish_past(lab, tag, 3, {1, 3});
  lab.drop = [](const Lab::Packet&, wire::Kind kind) { return kind == wire::Kind::repair; };
  const Lab::Peer& publisher = lab.at(0);
  std::array<std::byte, have_entry_bytes_max> room, frame;
  HaveWriter lie{room};
  const TopicId topic = lab.at(3).core->directory().find(tag)->id;
  ASSERT_TRUE(lie.add(wire::stream_tag(toy_crypto(), topic, publisher.self.id, Incarnation{1}), Seq{3}, {}));
  const Bytes expired = Bytes{frame}.first(*wire::encode(wire::Expired{tag, lie.written()}, frame));

  const LinkId from_liar = lab.at(3).core->links().find(lab.at(1).self.id)->id;
  lab.at(3).core->on_frame(lab.now(), from_liar, Flow::control, Frame{expired, {}, false});
  lab.pass(seconds{30});

  EXPECT_THAT(lab.at(3).gaps, testing::IsEmpty());
}

}  // namespace
}  // namespace boato::lab
