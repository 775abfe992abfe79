// SPDX-License-Identifier: Apache-2.0
// In which order a subscription reads a topic, and what a publish comes after.
#include "node/engine/delivery/event_causes.hpp"
#include "tests/host/lab.hpp"

namespace boato {
namespace {

using testing::ElementsAre;
using testing::HasSubstr;

Contract causal() { return {.order = Order::causal}; }

TEST(ReadingOrder, MayBeTheContractsOrAWeakerOne) {
  Peer a = started();
  Topic topic = opened(a, "forum", causal());
  std::map<Order, Heard> heard;
  std::vector<Subscription> subscriptions;
  for (const Order order : {Order::none, Order::fifo, Order::causal}) {
    auto subscription = a.subscribe("forum", {.order = order}, heard[order].handler());
    ASSERT_TRUE(subscription);
    subscriptions.push_back(std::move(*subscription));
    ASSERT_TRUE(heard[order].wait_status(Status::Kind::ready));
  }

  ASSERT_TRUE(topic.publish(bytes("one")));
  ASSERT_TRUE(topic.publish(bytes("two")));

  for (auto& [order, one] : heard) EXPECT_THAT(texts(one.events(2)), ElementsAre("one", "two"));
}

TEST(ReadingOrder, IsRefusedInWordsIfItIsStronger) {
  Peer a = started();
  Topic topic = opened(a, "forum", causal());

  auto stronger = a.subscribe("forum", {.order = Order::total});
  ASSERT_TRUE(stronger);
  const auto items = stronger->poll(patience);

  EXPECT_EQ(code(items), Errc::not_allowed);
  EXPECT_THAT(items.error().detail, HasSubstr("causal, which does not provide order total"));
}

TEST(ReadingOrder, IsToldToHandlersIfItIsStronger) {
  Peer a = started();
  Heard heard;

  auto stronger = a.subscribe("lines", {.order = Order::causal}, heard.handler());

  ASSERT_TRUE(stronger);
  EXPECT_TRUE(heard.wait_status(Status::Kind::topic_refused));
}

// What a subscription in a weaker order costs ends with it.
TEST(ReadingOrder, EndsWithItsSubscription) {
  Peer a = started();
  Topic topic = opened(a, "forum", causal());
  Heard first, second;
  auto kept = a.subscribe("forum", {}, first.handler());
  {
    auto weaker = a.subscribe("forum", {.order = Order::none}, second.handler());
    ASSERT_TRUE(second.wait_status(Status::Kind::ready));
    ASSERT_TRUE(topic.publish(bytes("one")));
    EXPECT_EQ(second.events(1).size(), 1U);
  }

  ASSERT_TRUE(topic.publish(bytes("two")));

  EXPECT_THAT(texts(first.events(2)), ElementsAre("one", "two"));
  EXPECT_EQ(second.events(1).size(), 1U);
}

TEST(CausalPublish, ComesAfterWhatThisPeerWasHanded) {
  Peer a = started();
  Topic ask = opened(a, "forum", causal());
  Peer b = joined(a);
  Topic answer = opened(b, "forum", causal());
  Heard at_a;
  auto reading = a.subscribe("forum", {}, at_a.handler());
  auto polled = b.subscribe("forum");
  ASSERT_TRUE(reading && polled);
  ASSERT_TRUE(at_a.wait_status(Status::Kind::ready));
  ASSERT_TRUE(ask.wait_members(1, patience));
  ASSERT_TRUE(answer.wait_members(1, patience));

  ASSERT_TRUE(ask.publish(bytes("question")));
  reached(*polled, 1);
  ASSERT_TRUE(answer.publish(bytes("answer")));
  ASSERT_TRUE(answer.publish(bytes("more")));

  const std::vector<Event> events = at_a.events(3);
  EXPECT_THAT(texts(events), ElementsAre("question", "answer", "more"));
  EXPECT_TRUE(causes(events[0]).empty());
  ASSERT_EQ(causes(events[1]).size(), 1U);
  EXPECT_EQ(causes(events[1])[0].seq, 1U);
  EXPECT_TRUE(causes(events[2]).empty());  // its own stream says it
}

// A subscription that has fallen behind catches up in the order of the topic, not one publisher after
// another.
TEST(CausalSubscription, KeepsItsOrderWhileItCatchesUp) {
  Peer a = started();
  Topic one = opened(a, "forum", causal());
  Peer b = joined(a);
  Topic two = opened(b, "forum", causal());
  auto pace = b.subscribe("forum");
  Heard heard;
  std::promise<void> go;
  auto slow = a.subscribe("forum", {.queue_bytes_max = 1},
                          [&, wait = std::shared_future<void>{go.get_future()}](const Item& item) {
                            if (std::holds_alternative<Event>(item)) wait.wait();
                            heard.add(item);
                          });
  ASSERT_TRUE(pace && slow);
  ASSERT_TRUE(one.wait_members(1, patience));
  ASSERT_TRUE(two.wait_members(1, patience));
  ASSERT_TRUE(heard.wait_status(Status::Kind::ready));

  std::vector<std::string> expected;
  for (int i = 0; i < 20; ++i) {
    expected.push_back("question " + std::to_string(i));
    ASSERT_TRUE(one.publish(bytes(expected.back())));
    reached(*pace, 1);
    expected.push_back("answer " + std::to_string(i));
    auto sent = two.publish(bytes(expected.back()));
    ASSERT_TRUE(sent);
    ASSERT_TRUE(sent->wait(patience));  // the other peer has it
    reached(*pace, 1);
  }
  go.set_value();

  EXPECT_EQ(texts(heard.events(expected.size())), expected);
}

}  // namespace
}  // namespace boato
