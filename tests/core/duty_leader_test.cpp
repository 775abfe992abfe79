// SPDX-License-Identifier: Apache-2.0
// Only the leader of a queue reads the bound topics on disk. There must be one, and it must have the log.
#include "overlay/core/replicas/local_replicas.hpp"
#include "tests/multicast/lab.hpp"

namespace boato {

namespace {

class DutyLeader : public testing::Test {
 protected:
  using Peers = std::vector<std::size_t>;

  void start(lab::Lacks lacks = {}) {
    for (int i = 0; i < 3; ++i) lab.add(lacks);
    lab.pass(std::chrono::seconds{5});
    for (std::size_t i = 0; i < 3; ++i) {
      tag = lab.open(i, Use::publish, Contract{.order = Order::total});
      lab.pass(std::chrono::seconds{2});
    }
  }

  Peers leaders() {
    Peers found;
    for (std::size_t i = 0; i < lab.size(); ++i) {
      const auto standing = lab.at(i).up ? lab.at(i).core->local_replicas().standing(tag) : std::nullopt;
      if (standing && standing->leads) found.push_back(i);
    }
    return found;
  }

  void publish_at(std::size_t peer) {
    lab.publish(peer, tag, "x");
    lab.pass(std::chrono::seconds{1});
  }

  lab::Lab lab{0};
  TopicTag tag;
};

TEST_F(DutyLeader, ARestartedReplicaDoesNotTakeTheDutiesBack) {
  start();
  ASSERT_EQ(leaders().size(), 1U);
  const std::size_t first = leaders().front(), other = (first + 1) % 3;
  lab.kill(first);
  lab.pass(std::chrono::milliseconds{500});
  EXPECT_EQ(leaders().size(), 1U) << "an idle topic has a deputy";

  publish_at(other);
  const Peers elected = leaders();
  ASSERT_EQ(elected.size(), 1U);
  lab.restart(first, other);
  lab.pass(std::chrono::seconds{5});
  EXPECT_EQ(leaders(), elected);
}

TEST_F(DutyLeader, TheDutiesDoNotMoveWithTheToken) {
  start();
  const Peers elected = leaders();
  const std::size_t other = (elected.at(0) + 1) % 3;
  for (int i = 0; i < 5; ++i) publish_at(other);
  ASSERT_EQ(lab.at(other).core->topic(tag)->order->log->holder, lab.at(other).self.id);
  EXPECT_EQ(leaders(), elected);
}

TEST_F(DutyLeader, BesideOlderReplicasTheFirstReachableOneActs) {
  start(lab::Lacks{wire::flag_endorses});
  const std::size_t first = leaders().at(0), other = (first + 1) % 3;
  lab.kill(first);
  publish_at(other);
  lab.restart(first, other);
  lab.pass(std::chrono::seconds{5});
  EXPECT_EQ(leaders(), Peers{first});
}

}  // namespace

}  // namespace boato
