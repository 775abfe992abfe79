// SPDX-License-Identifier: Apache-2.0
#include "tools/sim/queues/queue_feed.hpp"

#include "node/engine/api/subscribing.hpp"
#include "node/engine/api/topic_calls.hpp"

namespace boato::sim {
namespace {

constexpr Duration feed_every = std::chrono::seconds{1};
constexpr Duration witness_tick = std::chrono::milliseconds{100};

}  // namespace

queue::Keeper* QueueFeed::bound_keeper() const {
  Engine& engine = *peer_.engine;
  const TopicRecord* record = engine.core().directory().find(queue::topic_of(spec_.name));
  queue::Keeper* keeper = record ? engine.queues().keeper(record->tag) : nullptr;
  return keeper != nullptr && keeper->figures(engine.now()).bound ? keeper : nullptr;
}

Async<> QueueFeed::run() {
  PendingCalls& calls = peer_.engine->calls();
  calls.start(publish());
  const SubscribeOptions options{.where = std::string{predicate}};
  const std::function<void(const Item&)> handler = [this](const Item& item) {
    if (const auto* event = std::get_if<Event>(&item))
      witnessed_.push_back(identify(event->key(), event->payload()).value_or(0));
  };
  for (;;) {
    co_await calls.until([this] { return bound_keeper() != nullptr; });
    auto witness = co_await subscribe_call(peer_, topic_of(spec_), options, handler);
    co_await follow_intake();
    if (witness) witness->cancel();
    witnessed_.clear();
  }
}

// A tick after the witness, the binding has had the event too, and has added it to an intake with room.
Async<> QueueFeed::follow_intake() {
  const auto has_ended = [this] { return bound_keeper() == nullptr; };
  const auto has_news = [&] { return has_ended() || !witnessed_.empty(); };
  PendingCalls& calls = peer_.engine->calls();
  std::multimap<std::uint64_t, MessageId> in_intake;  // by the count of the intake that includes them
  for (;;) {
    if (in_intake.empty()) co_await calls.until(has_news);
    const std::vector<MessageId> fresh = std::exchange(witnessed_, {});
    co_await calls.until(has_ended, deadline_after(peer_, witness_tick));
    if (has_ended()) co_return;
    const queue::Intake& intake = bound_keeper()->intake();
    BOATO_CHECK(intake.has_room());
    for (const MessageId id : fresh) in_intake.emplace(intake.added(), id);
    while (!in_intake.empty() && in_intake.begin()->first <= intake.done()) {
      stage_.oracle.count("witnessed");
      stage_.oracle.on_receipt(queue_, in_intake.extract(in_intake.begin()).mapped(), 0);
    }
  }
}

Async<> QueueFeed::publish() {
  const std::optional<Contract> implicit;
  while (stage_.has_faults()) {
    co_await sleep(feed_every);
    if (!publishes_ && stage_.world.now() < stage_.fed_at[queue_] + 2 * feed_every) continue;
    const auto topic = co_await open_topic_call(peer_, topic_of(spec_), implicit, queue_call_within);
    const MessageId id = QueueOracle::fed_id(queue_, stage_.oracle.new_id());
    const TestMessage message{id};
    const std::int64_t wanted = QueueOracle::is_wanted(id) ? 1 : 0;
    const PublishOptions options{.attributes = {{"wanted", wanted}}, .key = message.key};
    if (topic && TopicAccess::publish(*topic, message.payload, options))
      stage_.fed_at[queue_] = stage_.world.now();
  }
}

}  // namespace boato::sim
