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

TEST(VoterPayloads, TheLogPassesAStreamWhoseOnlyEventExpiredAtTheLeader) {
  Lab lab{4};
  lab.pass(seconds{5});
  Contract contract{.order = Order::total, .replicas = 3};
  contract.retain_for = seconds{20};
  const TopicTag tag = lab.open(0, Use::subscribe, contract);
  lab.pass(seconds{5});
  std::size_t outsider = 0, leader = 0, follower = 0;
  for (std::size_t i = 0; i < lab.size(); ++i) {
    lab.open(i, Use::publish, contract);
    lab.pass(seconds{1});
    const auto log = lab.at(i).core->topic(tag)->order->log;
    (!log ? outsider : log->holder == lab.at(i).self.id ? leader : follower) = i;
  }
  lab.drop = [&](const Lab::Packet& packet, wire::Kind kind) {
    return packet.to != leader && (kind == wire::Kind::cast || kind == wire::Kind::repair);
  };
  lab.publish(outsider, tag, "lost");
  lab.pass(seconds{1});
  lab.kill(outsider);
  lab.pass(seconds{200});
  lab.drop = {};

  lab.publish(follower, tag, "later");
  lab.pass(seconds{400});

  const auto log = lab.at(leader).core->topic(tag)->order->log;
  EXPECT_EQ(log->commit, log->end);
  EXPECT_GT(log->number, 0U);
}

}  // namespace
}  // namespace boato::lab
