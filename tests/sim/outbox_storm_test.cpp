// SPDX-License-Identifier: Apache-2.0
// Two leaves with outboxes publish, stop and crash, before and after their topics are declared on disk. Each
// outbox must drain, and the history must have its events once and in order.
#include "node/engine/api/queue.hpp"
#include "node/engine/api/queue_opening.hpp"
#include "tests/sim/storm.hpp"

#include <map>

namespace boato::sim {
namespace {

class OutboxStorm : public Storm {
 protected:
  OutboxStorm() : Storm{true} {
    for (const char* topic : topics) {
      Contract& contract = contracts_[topic] = on_disk;
      contract.order = std::array{Order::fifo, Order::fifo, Order::causal, Order::total}.at(rng_.below(4));
      if (rng_.chance(0.2)) contract.reliability = Reliability::uniform;
    }
  }

  void declare_any() {
    const auto node = static_cast<std::uint32_t>(rng_.below(node_count));
    const std::string name = draw_topic();
    if (is_running(node)) declare(node, name, contracts_.at(name));
  }
  void use_a_leaf() {
    const std::uint32_t leaf = peer_count - 1 - static_cast<std::uint32_t>(rng_.below(2));
    const std::string name = draw_topic();
    for (std::uint64_t count = rng_.below(4); count > 0 && is_running(leaf); --count) {
      begin_publishing(leaf, name, ReceiptLevel::accepted);
      pass(milliseconds{1U << rng_.below(7)});
    }
    if (rng_.chance(0.3)) end(leaf, rng_.chance(0.3));
    if (rng_.chance(0.7)) start(leaf);
  }

  // The leaf knew the disk topic, so the receipt has come from its outbox.
  bool is_from_outbox(const Sent& sent) {
    return is_leaf(sent.peer) && sent.confirmed != never &&
           sent.genesis == record_at(0, sent.topic)->genesis_hash;
  }
  void judge_order(const SeenEvent& event, const SeenEvent& later) {
    const Sent &first = sent_as(event), &second = sent_as(later);
    if (first.peer != second.peer) return;
    if (event.id.incarnation == later.id.incarnation) {
      EXPECT_LT(event.id.seq, later.id.seq) << event.text << " has overtaken " << later.text;
    } else if (is_from_outbox(second) && contracts_.at(first.topic).order != Order::causal) {
      EXPECT_LE(first.began, second.confirmed) << event.text << " has overtaken " << later.text;
    }
  }
  void judge_history(const Heard& heard, const std::string& topic) {
    EXPECT_TRUE(heard.history) << "the history does not end";
    for (const Sent& sent : sent_) {
      if (sent.topic != topic) continue;
      const auto copies = std::ranges::count(heard.events, sent.text);
      EXPECT_LE(copies, 1) << sent.text << " has come twice";
      EXPECT_TRUE(copies > 0 || !is_from_outbox(sent)) << sent.text << " is lost";
    }
    std::vector<SeenEvent> events;
    for (const Seen& seen : heard.items) {
      const auto* event = std::get_if<SeenEvent>(&seen.item);
      if (!event) continue;
      for (const SeenEvent& earlier : events) judge_order(earlier, *event);
      events.push_back(*event);
    }
  }

  std::map<std::string, Contract> contracts_;
};
INSTANTIATE_TEST_SUITE_P(Seeds, OutboxStorm, testing::ValuesIn(storm_seeds(15)));
INSTANTIATE_TEST_SUITE_P(Hurried, OutboxStorm, testing::ValuesIn(storm_seeds(15, hurried_seeds)));
INSTANTIATE_TEST_SUITE_P(Mixed, OutboxStorm, testing::ValuesIn(storm_seeds(15, mixed_seeds)));
INSTANTIATE_TEST_SUITE_P(Young, OutboxStorm, testing::ValuesIn(storm_seeds(15, young_seeds)));
// A stream begins in an implicit topic, and its leaf ends before the replicas have confirmed it (54, 583).
// A leaf crashes when its events are stored, but have no numbers yet (100588).
// A leaf misses a replica's only acknowledgement of an earlier stream (200586).
INSTANTIATE_TEST_SUITE_P(Saved, OutboxStorm, testing::Values(54, 583, 100588, 200586));

TEST_P(OutboxStorm, DrainsIntoAnOrderedHistory) {
  begin(/*is_hasty=*/true);

  for (int step = 0; step < 40; ++step) {
    if (rng_.chance(0.25)) declare_any();
    use_a_leaf();
    take_random_step();
  }
  cut_off({});
  start_all();
  pass_seconds(30);
  for (const auto& [name, contract] : contracts_) ASSERT_TRUE(open(0, name, contract)) << name;
  pass_seconds(90);

  for (std::uint32_t leaf = node_count + 1; leaf < peer_count; ++leaf)
    for (const OutboxView& outbox : site.peer(leaf).engine->core().outbox())
      EXPECT_EQ(outbox.events, 0U) << outbox.topic << " at " << leaf << ": " << outbox.obstacle;
  for (const std::string topic : topics) {
    SCOPED_TRACE(topic);
    const Heard& heard = subscribe(0, topic, {.from = Start::beginning()});
    site.await([&] { return heard.history.has_value(); });
    judge_history(heard, topic);
  }
}

using Outage = TrueAnswers;

TEST_F(Outage, AnOutboxAcceptsEventsWhileItsLinkIsSilent) {
  constexpr std::size_t events = 600;
  ASSERT_TRUE(open(0, "t", on_disk));
  const std::uint32_t leaf = site.add_device(true);
  const auto topic = open(leaf, "t");
  publish(topic, "online");
  site.cut_off({leaf});

  const std::string payload(16'000, 'x');
  for (std::size_t event = 0; event < events; ++event)
    ASSERT_TRUE(
        site.receipt(TopicAccess::publish(*topic, bytes(payload), {.receipt = ReceiptLevel::accepted})));
  EXPECT_FALSE(site.peer(leaf).is_offline) << "the events have waited until the link has closed";

  site.crash(leaf);
  site.lifecycle().start(leaf);
  reconnect();
  const Heard& heard = subscribe(0, "t", {.from = Start::beginning()});
  site.await([&] { return heard.history.has_value(); });
  EXPECT_EQ(heard.history, events + 1);
}

TEST_F(Outage, AnOutboxAcceptsAMessageJustAfterTheReplicasHaveEnded) {
  const QueueOptions durable{.durability = Durability::disk};
  ASSERT_TRUE(site.await(0, queue_by_name_call(site.peer(0), "q", durable, within)));
  const std::uint32_t leaf = site.add_device(true);
  const auto open_queue = [&] {
    return site.await(leaf, queue_by_name_call(site.peer(leaf), "q", {}, within));
  };
  ASSERT_TRUE(open_queue());
  site.pass(seconds{10});
  for (std::uint32_t node = 0; node < 3; ++node) site.crash(node);

  const auto queue = open_queue();
  ASSERT_TRUE(queue) << queue.error().detail;
  PutOptions options;
  options.publish.receipt = ReceiptLevel::accepted;
  EXPECT_TRUE(site.receipt(put_message(QueueAccess::handle(*queue), bytes("m"), options)));
}

}  // namespace
}  // namespace boato::sim
