// SPDX-License-Identifier: Apache-2.0
// What the members of a group with leaves are told when a member ends, or when a leaf changes its parent.
#include "overlay/base/system_topics.hpp"
#include "overlay/roster/roster.hpp"
#include "tests/sim/true_answers.hpp"

#include <map>

namespace boato::sim {
namespace {

// The parameter is the number of nodes. All of them are members.
class LeafMembers : public TrueAnswers, public testing::WithParamInterface<std::uint32_t> {
 protected:
  // Well below the 16 s after which a member is removed without enough accusers.
  static constexpr Duration promptly = seconds{6};

  LeafMembers() : TrueAnswers{{}, GetParam()} {}

  // Returns the leaves.
  std::vector<std::uint32_t> gather(std::size_t leaves, const std::string& topic = group()) {
    std::vector<std::uint32_t> added(leaves);
    for (std::uint32_t& leaf : added) leaf = site.add_device(true);
    EXPECT_TRUE(open(0, topic, Contract{}));
    for (std::uint32_t peer = 0; peer < GetParam() + leaves; ++peer) {
      ids_.push_back(site.core(peer).self().id);
      living_[peer] = &subscribe(peer, topic);
      site.pass(seconds{1});
    }
    site.pass(seconds{20});
    for (const auto& [peer, heard] : living_) EXPECT_TRUE(heard->is_ready) << peer;
    return added;
  }
  static std::string group() { return std::string{group_topics} + "g"; }
  void kill(std::uint32_t peer) {
    living_.erase(peer);
    site.crash(peer);
  }
  void stop(std::uint32_t peer) {
    living_.erase(peer);
    Engine& engine = *site.peer(peer).engine;
    engine.begin_close(seconds{10});
    ASSERT_TRUE(site.await([&] { return engine.has_closed(); }));
    site.crash(peer);
  }
  // Each living member has been told once that these have left, and of no other.
  void expect_left(const std::vector<std::uint32_t>& gone) {
    for (const auto& [peer, heard] : living_) {
      std::vector<std::uint32_t> left;
      for (const Seen& seen : heard->items)
        if (const auto* status = std::get_if<Status>(&seen.item);
            status && status->kind == Status::Kind::member_left)
          left.push_back(static_cast<std::uint32_t>(std::ranges::find(ids_, *status->peer) - ids_.begin()));
      EXPECT_THAT(left, testing::UnorderedElementsAreArray(gone)) << "at peer " << peer;
    }
  }
  void expect_only_these_leave(const std::vector<std::uint32_t>& gone) {
    site.pass(promptly);
    expect_left(gone);
    site.pass(minutes{1});
    expect_left(gone);
  }
  void close_uplink(std::uint32_t leaf, CloseReason why) {
    site.transport().close(site.now(), leaf, site.core(leaf).links().parent()->id, why);
    site.core(leaf).on_link_down(site.clock_of(leaf), site.core(leaf).links().parent()->id, why);
  }

 private:
  std::vector<PeerId> ids_;
  std::map<std::uint32_t, const Heard*> living_;
};
INSTANTIATE_TEST_SUITE_P(Nodes, LeafMembers, testing::Values(2, 3, 5));

TEST_P(LeafMembers, DoNotDelayTheRemovalOfAKilledNode) {
  const std::uint32_t victim = (site.parent_of(gather(2).front()) + 1) % GetParam();
  kill(victim);
  expect_only_these_leave({victim});
}

TEST_P(LeafMembers, DoNotDelayItInAnOrdinaryTopic) {
  const std::uint32_t victim = (site.parent_of(gather(2, "news").front()) + 1) % GetParam();
  kill(victim);
  expect_only_these_leave({victim});
}

TEST_P(LeafMembers, StayWhenTheirParentIsKilled) {
  const std::uint32_t parent = site.parent_of(gather(2).front());
  kill(parent);
  expect_only_these_leave({parent});
}

TEST_P(LeafMembers, StayWhenTheirParentStops) {
  const std::uint32_t parent = site.parent_of(gather(2).front());
  stop(parent);
  expect_only_these_leave({parent});
}

TEST_P(LeafMembers, GetTimeToReplaceAKilledParent) {
  const std::uint32_t leaf = gather(1).front(), parent = site.parent_of(leaf);
  site.lifecycle().pause(leaf);
  kill(parent);
  site.pass(seconds{8});
  site.lifecycle().resume(leaf);
  expect_only_these_leave({parent});
}

TEST_P(LeafMembers, LeaveWithTheirParentIfBothAreKilled) {
  const std::uint32_t leaf = gather(2).front(), parent = site.parent_of(leaf);
  kill(leaf);
  kill(parent);
  site.pass(seconds{10});
  expect_only_these_leave({leaf, parent});
}

// They are more than the accusations that a member may make in 10 s.
TEST_P(LeafMembers, LeavePromptlyWhenKilled) {
  std::vector<std::uint32_t> leaves = gather(7);
  leaves.pop_back();
  for (const std::uint32_t leaf : leaves) kill(leaf);
  expect_only_these_leave(leaves);
}

TEST_P(LeafMembers, LeavePromptlyWhenRestarted) {
  const std::uint32_t leaf = gather(2).front();
  kill(leaf);
  site.lifecycle().start(leaf);
  expect_only_these_leave({leaf});
}

TEST_P(LeafMembers, LeavePromptlyWhenStopped) {
  const std::uint32_t leaf = gather(2).front();
  stop(leaf);
  expect_only_these_leave({leaf});
}

TEST_P(LeafMembers, StayWhenTheirConnectionIsReset) {
  const std::uint32_t leaf = gather(2).front();
  site.transport().cut(site.now(), site.core(leaf).links().parent()->id.raw() - 1);
  expect_only_these_leave({});
}

TEST_P(LeafMembers, GetTimeAfterAnOrderlyClose) {
  const std::uint32_t leaf = gather(1).front();
  close_uplink(leaf, CloseReason::idle);
  site.lifecycle().pause(leaf);
  site.pass(seconds{8});
  site.lifecycle().resume(leaf);
  expect_only_these_leave({});
}

class YoungParents : public TrueAnswers {
 protected:
  YoungParents() : TrueAnswers{{}, 2, seconds{1}} {}
};

// The survivor is alone, and has had no leaf yet. It must not wait for the overlay's records once more.
TEST_F(YoungParents, ServeTheLeafOfAKilledParentPromptly) {
  const std::uint32_t leaf = site.lifecycle().add_peer();
  site.lifecycle().make_leaf(leaf);
  site.lifecycle().start(leaf);
  ASSERT_TRUE(open(0, "news", Contract{}));
  const Heard& heard = subscribe(leaf, "news");
  ASSERT_TRUE(site.await([&] { return heard.is_ready; }));
  const std::uint32_t parent = site.parent_of(leaf);
  subscribe(1 - parent, "news");
  site.pass(seconds{1});
  const PeerId killed = site.core(parent).self().id;
  const Roster& roster = *site.core(leaf).roster(site.core(leaf).directory().find("news")->tag);
  ASSERT_NE(roster.find(killed), nullptr);

  site.crash(parent);
  site.pass(seconds{3});

  EXPECT_EQ(roster.find(killed), nullptr);
}

}  // namespace
}  // namespace boato::sim
