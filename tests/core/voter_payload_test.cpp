// SPDX-License-Identifier: Apache-2.0
// A voter fetches the payloads of numbered events, also those that repair has given up.
#include "tests/multicast/lab.hpp"

namespace boato::lab {
namespace {

using std::chrono::seconds;

TEST(VoterPayloads, AVoterFetchesThePayloadsOfManyEntriesAtOnce) {
  constexpr std::uint64_t events = 100;
  Lab lab{3};
  lab.pass(seconds{5});
  const Contract contract{.reliability = Reliability::uniform, .order = Order::total, .replicas = 3};
  const TopicTag tag = lab.open(0, Use::publish, contract);
  lab.pass(seconds{5});
  bool is_cut = true;
  lab.drop = [&](const Lab::Packet& packet, wire::Kind kind) {
    return is_cut && packet.to == 2 &&
           (kind == wire::Kind::cast || kind == wire::Kind::cast_to || kind == wire::Kind::repair);
  };
  for (std::uint64_t i = 0; i < events; ++i) {
    lab.publish(0, tag, "event");
    lab.pass(std::chrono::milliseconds{20});
  }
  lab.pass(seconds{200});
  const StreamKey stream{lab.at(0).self.id, lab.at(0).self.incarnation};
  ASSERT_EQ(lab.at(2).core->kept_upto(tag, stream), Seq{});

  is_cut = false;
  lab.pass(seconds{10});

  EXPECT_EQ(lab.at(2).core->kept_upto(tag, stream), Seq{events});
}

}  // namespace
}  // namespace boato::lab
