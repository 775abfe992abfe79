// SPDX-License-Identifier: Apache-2.0
#include "node/engine/topics/last_value_feeds.hpp"

#include "overlay/effects/unknown_loss.hpp"
#include "overlay/membership/directory.hpp"

#include <algorithm>

namespace boato {

bool LastValueFeeds::start(Feed& feed) {
  forget(feed);
  feed.last_value_gate = {};
  const TopicRecord* record = core_.directory().find(feed.topic);
  const SubscriptionState& subscription = feed.subscription();
  if (!record || record->contract.reliability != Reliability::unreliable || subscription.durable() ||
      subscription.options().from.kind() != Start::Kind::last)
    return false;
  feed.last_value_gate.close();
  subscriptions_.cancel_ready_wait(feed, feed.topic);
  waits_.push_back({&feed});
  return true;
}

void LastValueFeeds::forget(const Feed& feed) {
  std::erase_if(waits_, [&](const Wait& wait) { return wait.feed == &feed; });
}

bool LastValueFeeds::process_pending(Time now) {
  const bool waited = !waits_.empty();
  for (Wait& wait : waits_)
    if (wait.query == 0 && core_.topic_ready(wait.feed->topic))
      wait.query = service_.collect(now, wait.feed->topic);
  const bool ran = service_.step(now);
  std::erase_if(waits_, [&](const Wait& wait) {
    const auto* route = wait.feed->opened ? subscriptions_.find_route(wait.feed->topic) : nullptr;
    if (route && (wait.query == 0 || !service_.collected(wait.query))) return false;
    if (route) deliver(*wait.feed, *route, service_.take_incomplete(wait.query, route->tag));
    return true;
  });
  return ran || waited;
}

// The events that the closed gate has dropped are in the cache, and so among the last values.
void LastValueFeeds::deliver(Feed& feed, const SubscriptionTable::Route& route, bool incomplete) {
  const auto notify = [&](Status::Kind kind) {
    Status status;
    status.kind = kind;
    dispatcher_.notify(feed, std::move(status));
  };
  notify(Status::Kind::ready);
  dispatcher_.watch_members(route);
  feed.last_value_gate.open();
  if (const TopicRecord* record = core_.directory().find(route.tag); record && incomplete)
    dispatcher_.tell_unknown_gap(feed, *route.name,
                                 WallTime{Duration{static_cast<Duration::rep>(record->created_us)}},
                                 to_string(LossCause::forgotten_streams));
  for (const LastValueStore::Values& values : service_.values(route.tag)) {
    SharedBatch* batch = dispatcher_.share_batch(common_.home->slabs().copy(values.batch), route, 0);
    for (const std::uint32_t index : values.events) {
      if (batch->over(index, 1) == 0) feed.deliver({route.tag, Order::none}, batch, index, 1);
      feed.last_value_gate.pass(*batch, index);
    }
    BatchHome::drop(batch);
  }
  notify(Status::Kind::live);
}

}  // namespace boato
