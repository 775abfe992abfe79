// SPDX-License-Identifier: Apache-2.0
#include "node/engine/topics/start_watch.hpp"

#include "overlay/effects/unknown_loss.hpp"
#include "overlay/membership/directory.hpp"
#include "overlay/roster/roster.hpp"

#include <algorithm>
#include <utility>

namespace boato {
namespace {

constexpr Duration gates_reviewed_every = std::chrono::seconds{10};
// A peer that has been in touch for so long knows every topic with replicas that is older than the
// subscription.
constexpr Duration subscription_young_for = std::chrono::minutes{1};

template <class F>
void each_gate(const SubscriptionTable::Route& route, const F& f) {
  for (const auto& subscriber : route.subscribers) {
    if (!subscriber.feed->start) continue;
    auto& gates = subscriber.feed->start->gates;
    if (const auto gate = gates.find(route.tag); gate != gates.end()) f(gate->second);
  }
}

}  // namespace

void StartWatch::watch(Feed& feed, Time called_at) {
  const auto waited = static_cast<std::uint64_t>((common_.clock->now() - called_at).count());
  feed.start = std::make_unique<SubscriptionStart>(
      SubscriptionStart{called_at, common_.clock->wall_us() - waited, core_.in_touch_since() != never});
  watched_.insert(&feed);
}

void StartWatch::forget(Feed& feed) {
  feed.start.reset();
  watched_.erase(&feed);
  waiting_.erase(&feed);
}

void StartWatch::on_topic_moved(const SubscriptionTable::Route& route) {
  const TopicRecord* record = core_.directory().find(route.tag);
  if (!record) return;
  survey_.cancel(route.tag);
  each_gate(route, [&](StartGate& gate) { gate.reset(*record); });
}

// A declaration can revive the topic under the same tag, with a contract that the gates do not know.
void StartWatch::on_topic_closed(const SubscriptionTable::Route& route) {
  survey_.cancel(route.tag);
  for (const auto& subscriber : route.subscribers) {
    Feed& feed = *subscriber.feed;
    if (!feed.start) continue;
    if (const auto gate = feed.start->gates.extract(route.tag)) abandon(feed, gate.mapped());
  }
}

void StartWatch::abandon(Feed& feed, const StartGate& gate) {
  if (gate.holds_items() || gate.next_gap_at() != never)
    dispatcher_.tell_unknown_gap(feed, feed.subscription().pattern(), feed.start->called_on(),
                                 to_string(LossCause::late_start));
}

void StartWatch::on_renumbered(const SubscriptionTable::Route& route) {
  each_gate(route, [](StartGate& gate) { gate.on_renumbered(); });
}

bool StartWatch::process_pending(Time now) {
  waiting_.merge(dispatcher_.gated());
  dispatcher_.gated().clear();
  const bool had_work = !waiting_.empty();
  std::erase_if(waiting_, [&](Feed* feed) { return !serve(now, *feed); });
  const bool has_asked = survey_.step(now);
  if (has_asked) std::erase_if(waiting_, [&](Feed* feed) { return !serve(now, *feed); });
  if (!watched_.empty() && now >= review_at_) {
    review_at_ = now + gates_reviewed_every;
    review_contact(now);
    std::erase_if(watched_, [&](Feed* feed) { return !waiting_.contains(feed) && review(now, *feed); });
  }
  return had_work && has_asked;
}

Time StartWatch::next_deadline() const {
  Time soonest = survey_.next_deadline();
  for (const auto* feeds : {&waiting_, &std::as_const(dispatcher_.gated())})
    for (const Feed* feed : *feeds)
      if (feed->start)
        for (const auto& [tag, gate] : feed->start->gates) soonest = std::min(soonest, gate.next_gap_at());
  return soonest;
}

bool StartWatch::serve(Time now, Feed& feed) {
  if (!feed.start) return false;
  bool waits = false;
  std::erase_if(feed.start->gates, [&](const auto& entry) {
    if (subscriptions_.find_route(entry.first) && core_.directory().find(entry.first)) return false;
    abandon(feed, entry.second);
    return true;
  });
  for (auto& [tag, gate] : feed.start->gates) {
    serve_gate(now, feed, tag, gate);
    waits = waits || gate.needs_service();
  }
  return waits;
}

void StartWatch::serve_gate(Time now, Feed& feed, TopicTag tag, StartGate& gate) {
  const SubscriptionStart& start = *feed.start;
  const SubscriptionTable::Route& route = *subscriptions_.find_route(tag);
  if (gate.needs_evidence() && !gate.has_evidence())
    gate.set_evidence(survey_.open(now, tag, start.called_at, start.called_us));
  if (gate.follows_numbers()) gate.on_next_number(core_.delivery_start(tag).next_number);
  dispatcher_.release(route, feed, gate);
  if (!gate.take_long_wait(now)) return;
  Status status;
  status.kind = Status::Kind::lagging;
  status.topic = *route.name;
  status.detail =
      std::string{"waiting for "} +
      (core_.directory().find(tag)->replicas.empty() ? "the members" : "a quorum of the replicas") + " of " +
      *route.name + " to say which events are older than this subscription";
  dispatcher_.notify(feed, std::move(status));
}

bool StartWatch::can_repair(TopicTag tag) const {
  const TopicRecord* record = core_.directory().find(tag);
  const Roster* roster = core_.roster(tag);
  if (!record || !roster || !core_.topic_ready(tag)) return false;
  // The roster can list an unreachable replica for minutes.
  if (const auto* route = subscriptions_.find_route(tag); route && route->lacks_quorum) return false;
  const auto is_member = [&](const PeerId& replica) { return roster->find(replica) != nullptr; };
  return record->replicas.empty() ||
         std::cmp_greater_equal(std::ranges::count_if(record->replicas.voters(), is_member),
                                record->replicas.quorum());
}

// A leaf can take minutes to notice that its parent has died.
void StartWatch::review_contact(Time now) {
  const LinkInfo* parent = core_.links().parent();
  if (const LinkId id = parent ? parent->id : LinkId{}; std::exchange(parent_, id) != id) parent_since_ = now;
  in_touch_since_ = std::max(core_.in_touch_since(), parent_since_);
  in_touch_until_ = parent ? parent->last_heard : now;
}

bool StartWatch::review(Time now, Feed& feed) {
  SubscriptionStart& start = *feed.start;
  if (start.gates_replicated && (feed.wildcard() || !start.gates.empty()) &&
      std::max(start.called_at, in_touch_since_) <= in_touch_until_ - subscription_young_for) {
    // The old events of a topic that is not ready yet are still to come.
    for (const SubscriptionTable::ReadyWait& wait : subscriptions_.ready_waits())
      if (wait.feed == &feed) dispatcher_.find_or_add_gate(feed, wait.tag);
    start.gates_replicated = false;
  }
  // A topic without replicas can begin in a minority too.
  start.gates_others = start.gates_replicated || now - start.called_at < cached_age_max;
  for (auto& [tag, gate] : start.gates)
    gate.review(now, can_repair(tag) ? in_touch_since_ : never, in_touch_until_);
  std::erase_if(start.gates, [&](const auto& entry) {
    const bool has_route = subscriptions_.find_route(entry.first) != nullptr;
    if (start.gates_others) return !has_route && !core_.directory().find(entry.first);
    return entry.second.is_open() || !has_route;
  });
  if (start.gates_others || !start.gates.empty()) return false;
  feed.start.reset();
  return true;
}

}  // namespace boato
