// SPDX-License-Identifier: Apache-2.0
#include "tools/sim/queues/queue_feed.hpp"

#include "node/engine/api/subscribing.hpp"
#include "node/engine/api/topic_calls.hpp"
#include "overlay/queue/keeper.hpp"

namespace boato::sim {
namespace {

constexpr Duration feed_every = std::chrono::seconds{1};

}  // namespace

bool QueueFeed::is_bound() const {
  Engine& engine = *peer_.engine;
  const TopicRecord* record = engine.core().directory().find(queue::topic_of(spec_.name));
  const queue::Keeper* keeper = record ? engine.queues().keeper(record->tag) : nullptr;
  return keeper != nullptr && keeper->figures(engine.now()).bound;
}

Async<> QueueFeed::run() {
  PendingCalls& calls = peer_.engine->calls();
  if (publishes_) calls.start(publish());
  const SubscribeOptions options{.where = std::string{predicate}};
  const std::function<void(const Item&)> handler = [this](const Item& item) {
    if (const auto* event = std::get_if<Event>(&item))
      witnessed_.push_back(identify(event->key(), event->payload()).value_or(0));
  };
  for (;;) {
    co_await calls.until([this] { return is_bound(); });
    auto witness = co_await subscribe_call(peer_, topic_of(spec_), options, handler);
    co_await calls.until([this] { return !is_bound(); });
    if (witness) witness->cancel();
    witnessed_.clear();
  }
}

Async<> QueueFeed::publish() {
  const std::optional<Contract> implicit;
  while (stage_.has_faults()) {
    const auto topic = co_await open_topic_call(peer_, topic_of(spec_), implicit, queue_call_within);
    const MessageId id = QueueOracle::fed_id(queue_, stage_.oracle.new_id());
    const TestMessage message{id};
    const std::int64_t wanted = QueueOracle::is_wanted(id) ? 1 : 0;
    const PublishOptions options{.attributes = {{"wanted", wanted}}, .key = message.key};
    if (topic && !TopicAccess::publish(*topic, message.payload, options))
      stage_.oracle.count("refused_feeds");
    co_await sleep(feed_every);
  }
}

}  // namespace boato::sim
