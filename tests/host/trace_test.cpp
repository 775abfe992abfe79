// SPDX-License-Identifier: Apache-2.0
#include <boato/topology.hpp>

#include "node/engine/delivery/handed_events.hpp"
#include "overlay/base/rng.hpp"
#include "tests/host/lab.hpp"

#include <future>

namespace boato {
namespace {

using Outcome = SubscriberVerdict::Kind;

SubscriberVerdict only_verdict(const Peer& peer, std::string_view topic, const EventId& event) {
  const auto tree = peer.trace(topic, event, patience);
  EXPECT_TRUE(tree && tree->subscribers.size() == 1);
  return tree && !tree->subscribers.empty() ? tree->subscribers.front() : SubscriberVerdict{};
}

EventId published_in(Topic& topic, std::string_view payload, const PublishOptions& options = {}) {
  auto sent = topic.publish(bytes(payload), options);
  EXPECT_TRUE(sent && sent->wait(patience));
  return sent->id();
}

TEST(Trace, FollowsAnEventThroughTheQueueOfAPolledSubscription) {
  Peer peer = started();
  Topic topic = opened(peer, "t");
  auto subscription = peer.subscribe("t");
  const EventId first = published_in(topic, "1"), second = published_in(topic, "2");
  EXPECT_EQ(only_verdict(peer, "t", second).detail, "in the program's queue, at position 2");
  while (!std::holds_alternative<Event>(subscription->poll(patience, 1)->at(0))) {
  }
  EXPECT_EQ(only_verdict(peer, "t", first).kind, Outcome::consumed);
  EXPECT_EQ(only_verdict(peer, "t", second).kind, Outcome::waiting);
}

TEST(Trace, NamesTheEventInWhichAHandlerIsStuck) {
  Peer peer = started();
  Topic topic = opened(peer, "t");
  std::promise<void> entered, released;
  const auto subscription = peer.subscribe("t", {}, [&](const Item& item) {
    if (const auto* event = std::get_if<Event>(&item); !event || boato::text(event->payload()) != "stuck")
      return;
    entered.set_value();
    released.get_future().wait();
  });
  const EventId before = published_in(topic, "fine"), stuck = published_in(topic, "stuck");
  entered.get_future().wait();
  EXPECT_EQ(only_verdict(peer, "t", before).kind, Outcome::consumed);
  EXPECT_THAT(only_verdict(peer, "t", stuck).detail, testing::HasSubstr("handler has not returned"));
  released.set_value();
}

TEST(Trace, AnEventThatOverflowedIsLostAlsoInATotalOrder) {
  for (const Order order : {Order::fifo, Order::total}) {
    Peer peer = started();
    Contract contract;
    contract.order = order;
    Topic topic = opened(peer, "t", contract);
    auto subscription = peer.subscribe("t", {.when_full = WhenFull::drop_oldest, .queue_bytes_max = 1});
    const auto take_upto = [&](const EventId& last) {
      for (;;) {
        const auto items = subscription->poll(patience, 1);
        if (const auto* event = std::get_if<Event>(&items->at(0)); event && event->id() == last) return;
      }
    };
    const EventId first = published_in(topic, "1");
    take_upto(first);
    const EventId dropped = published_in(topic, "2"), last = published_in(topic, "3");
    while (peer.drops().empty()) std::this_thread::yield();
    EXPECT_EQ(only_verdict(peer, "t", dropped).kind, Outcome::lost);
    take_upto(last);
    EXPECT_THAT(only_verdict(peer, "t", dropped).detail, testing::HasSubstr("overflowed"));
    for (const EventId& taken : {first, last})
      EXPECT_EQ(only_verdict(peer, "t", taken).kind, Outcome::consumed);
  }
}

TEST(Trace, APatternTellsEqualIdsOfTwoTopicsApart) {
  Peer peer = started();
  Topic early = opened(peer, "t/early"), late = opened(peer, "t/late");
  const EventId old = published_in(early, "old");
  Heard heard;
  const auto subscription = peer.subscribe("t/#", {}, heard.handler());
  ASSERT_TRUE(heard.wait_status(Status::Kind::ready));
  ASSERT_EQ(published_in(late, "new"), old);
  published_in(late, "newer");
  heard.events(2);
  EXPECT_EQ(only_verdict(peer, "t/late", old).kind, Outcome::consumed);
  EXPECT_EQ(only_verdict(peer, "t/early", old).kind, Outcome::before_start);
}

// Whatever is forgotten, the records never call an event delivered that was not, nor lost that was delivered.
TEST(HandedEvents, NeverContradictWhatHappened) {
  Rng rng{1};
  for (int round = 0; round < 40; ++round) {
    HandedEvents handed;
    std::vector<std::vector<bool>> delivered(1 + rng.below(5));
    const auto id_of = [](std::size_t stream, std::size_t index) {
      return EventId{{{1}}, stream + 1, index + 1};
    };
    for (int step = 0; step < 400; ++step) {
      const std::size_t stream = rng.below(delivered.size()), count = 1 + rng.below(3);
      const EventId first = id_of(stream, delivered[stream].size());
      const bool is_lost = rng.chance(0.01 * round);
      const bool is_numbered = round % 2 == 1;
      if (is_lost)
        handed.add_gap({"t", is_numbered ? std::nullopt : std::optional{first}, first.seq,
                        first.seq + count - 1, Gap::Reason::lost});
      else
        handed.add_events(CarriedEvent::of("t", first), count);
      delivered[stream].insert(delivered[stream].end(), count, !is_lost);
    }
    for (std::size_t stream = 0; stream < delivered.size(); ++stream)
      for (std::size_t index = 0; index < delivered[stream].size(); ++index) {
        const EventFinding finding = handed.find(CarriedEvent::of("t", id_of(stream, index)));
        if (finding.place == EventPlace::forgotten && round > 0) continue;
        const bool seems_delivered =
            finding.place == EventPlace::delivered || finding.place == EventPlace::between;
        ASSERT_EQ(seems_delivered, delivered[stream][index]) << round << ' ' << stream << ' ' << index;
        ASSERT_EQ(finding.gap.empty(), seems_delivered);
      }
  }
}

TEST(OverlayMap, HasTheLoadOfLinksAndTopics) {
  Peer first = started();
  Peer second = joined(first);
  Heard heard;
  const auto subscription = second.subscribe("t", {.where = "$size > 1"}, heard.handler());
  Topic topic = heard_by(first, "t", 1);
  for (int i = 0; i < 20; ++i) published_in(topic, std::string(1000, 'x'));
  heard.events(20);
  const auto map = map_overlay(first, {patience});
  ASSERT_TRUE(map && map->find(first.id()));
  const MapLink& link = map->find(first.id())->links.at(0);
  EXPECT_GT(link.sent_bytes_per_s, link.received_bytes_per_s);
  EXPECT_EQ(link.topics.at(0).topic, "t");
  const auto mapped = std::ranges::find(map->topics, "t", &MapTopic::name);
  ASSERT_NE(mapped, map->topics.end());
  EXPECT_NEAR(mapped->publishers.at(0).bytes_per_s / mapped->publishers.at(0).events_per_s, 1032, 10);
  EXPECT_EQ(mapped->subscribers.at(0).filter, "$size > 1");
}

TEST(Groups, DescribeTheirMembers) {
  Peer first = started({.name = "first", .attributes = {{"room", std::int64_t{4}}}});
  ASSERT_TRUE(first.create_group("g"));
  const auto member = first.join_group("g", patience);
  Peer second = joined(first);
  const auto members = second.join_group("g", patience)->describe_members(patience);
  ASSERT_TRUE(members);
  const auto earlier = std::ranges::find(*members, first.id(), &Member::id);
  ASSERT_NE(earlier, members->end());
  EXPECT_EQ(earlier->name, "first");
  EXPECT_EQ(earlier->attributes.at(0).name, "room");
}

}  // namespace
}  // namespace boato
