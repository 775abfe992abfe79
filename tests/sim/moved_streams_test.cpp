// SPDX-License-Identifier: Apache-2.0
// A publisher has used an implicit topic beyond a partition, while the name was declared with replicas. When
// the partition ends, the publisher no longer holds its first event.
#include "tests/sim/true_answers.hpp"

#include <tuple>

namespace boato::sim {
namespace {

// The parameters are the declared contract, and whether the publisher and the subscriber are leaves.
class MovedStream : public TrueAnswers, public testing::WithParamInterface<std::tuple<Contract, bool>> {
 protected:
  void SetUp() override {
    const bool are_leaves = std::get<bool>(GetParam());
    publisher = site.lifecycle().add_peer();  // It has no outbox, which would keep the events.
    if (are_leaves) site.lifecycle().make_leaf(publisher);
    site.lifecycle().start(publisher);
    subscriber = site.add_device(are_leaves);
    const std::uint32_t minority = are_leaves ? site.parent_of(publisher) : 2;
    site.cut_off({publisher, minority});
    site.pass(minutes{2});
    implicit = open(publisher, "t");
    ASSERT_TRUE(implicit);
    declared = open((minority + 1) % 3, "t", std::get<Contract>(GetParam()));
    publish(declared, "earlier", 5);  // A short log would reveal the loss by its numbers.
    site.pass(seconds{10});
  }
  void publish_beyond_the_retention() {
    ASSERT_TRUE(TopicAccess::publish(*implicit, bytes("left behind"), {}));
    site.pass(minutes{12});
    ASSERT_TRUE(TopicAccess::publish(*implicit, bytes("held"), {}));
  }

  std::uint32_t publisher = 0, subscriber = 0;
  Result<Topic> implicit{Errc::no_such}, declared{Errc::no_such};
};
INSTANTIATE_TEST_SUITE_P(
    Contracts, MovedStream,
    testing::Combine(testing::Values(Contract{.order = Order::total},
                                     Contract{.reliability = Reliability::uniform},
                                     Contract{.reliability = Reliability::uniform, .order = Order::causal},
                                     Contract{.durability = Durability::disk},
                                     Contract{.order = Order::total, .durability = Durability::disk}),
                     testing::Bool()));

TEST_P(MovedStream, GivesAnOlderSubscriptionAGap) {
  const Heard& heard = subscribe(subscriber, "t");
  site.pass(seconds{30});
  publish_beyond_the_retention();
  ASSERT_THAT(heard.gaps, IsEmpty());
  reconnect();

  EXPECT_THAT(heard.events, ElementsAre("held"));
  EXPECT_THAT(heard.gaps, testing::SizeIs(1));
}

TEST_P(MovedStream, GivesALaterSubscriptionNoGap) {
  publish_beyond_the_retention();
  reconnect();
  const Heard& heard = subscribe(subscriber, "t");
  site.pass(minutes{15});
  subscribe(publisher, "t");  // This renews the publisher's roster entry.
  publish(implicit, "next");
  site.pass(seconds{10});

  EXPECT_THAT(heard.events, ElementsAre("next"));
  EXPECT_THAT(heard.gaps, IsEmpty());
}

}  // namespace
}  // namespace boato::sim
