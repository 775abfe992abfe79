// SPDX-License-Identifier: Apache-2.0
#include "node/engine/topics/dispatcher.hpp"

#include <boato/compaction_policy.hpp>

#include "node/engine/topics/restored_copies.hpp"
#include "node/engine/topics/topic_errors.hpp"
#include "overlay/base/prefix.hpp"
#include "overlay/base/system_topics.hpp"
#include "overlay/base/text.hpp"
#include "overlay/effects/unknown_loss.hpp"
#include "overlay/membership/directory.hpp"
#include "overlay/order/strength.hpp"
#include "overlay/peer_core.hpp"
#include "overlay/wire/contract.hpp"
#include "overlay/wire/placeholder.hpp"
#include "overlay/wire/target.hpp"

#include <algorithm>

namespace boato {
namespace {

// A feed with a history reader receives only that reader's output. Any other feed receives the live output
// in its own order.
bool subscriber_reads(const SubscriptionTable::Subscriber& subscriber, ReaderId reader, Order order) {
  return subscriber.feed->reader == reader && (reader != ReaderId{} || subscriber.order == order);
}

// An optimistic feed receives each event twice: first in FIFO order, then in the topic's order.
bool subscriber_receives(const SubscriptionTable::Subscriber& subscriber, const Delivery& delivery) {
  const bool speculative =
      subscriber.feed->optimistic() && delivery.reader == ReaderId{} && delivery.order == Order::fifo;
  return speculative || subscriber_reads(subscriber, delivery.reader, delivery.order);
}

Gap gap_of(const GapNotice& notice, const std::string& topic) {
  Gap gap;
  gap.topic = topic;
  gap.first = notice.first.raw();
  gap.last = notice.last.raw();
  if (!notice.by_number) gap.stream = EventId{notice.publisher, notice.incarnation.raw(), gap.first};
  gap.reason = static_cast<Gap::Reason>(notice.reason);
  return gap;
}

}  // namespace

SharedBatch* Dispatcher::share_delivery(const Delivery& delivery, const Route& route) {
  SharedBatch* batch = share_batch(delivery.batch, route, delivery.hops);
  batch->number = delivery.number;
  batch->numbered = delivery.index;
  batch->generation = delivery.generation;
  batch->uncounted = !wire::is_total(delivery.order);
  return batch;
}

void Dispatcher::on_delivery(const Delivery& delivery) {
  const Route* route = subscriptions_.find_route(delivery.topic);
  if (!route) return;
  const auto receives = [&](const auto& subscriber) {
    return subscriber_receives(subscriber, delivery) ||
           (delivery.reader != ReaderId{} && subscriber.feed->replays_with(delivery.topic, delivery.reader));
  };
  SubscriberIndex* index =
      delivery.reader == ReaderId{} ? SubscriptionTable::index_of(*route, *common_.clock) : nullptr;
  const std::size_t indexed = index ? index->indexed(delivery.order) : 0;
  matches_.clear();
  for (const auto& subscriber : index ? index->unindexed() : std::span{route->subscribers})
    if (receives(subscriber)) matches_.push_back({&subscriber, delivery.index, delivery.count});
  if (matches_.empty() && indexed == 0) return;
  SharedBatch* batch = share_delivery(delivery, *route);
  if (delivery.reader == ReaderId{} && delivery.index < batch->events.size()) {
    const auto age =
        static_cast<Duration::rep>(common_.clock->wall_us() - batch->view(delivery.index).time_us);
    common_.timings.delivery.add(Duration{age}, delivery.count);
  }
  if (indexed > 0) {
    const std::size_t unindexed = matches_.size();
    index->match(*batch, delivery, matches_);
    std::erase_if(matches_,
                  [&](const SubscriberIndex::Match& match) { return !receives(*match.subscriber); });
    std::uint64_t filtered = indexed * delivery.count;
    for (const SubscriberIndex::Match& match : std::span{matches_}.subspan(unindexed))
      filtered -= match.count;
    common_.home->count_filtered(filtered);
  }
  route->bytes_delivered += wanted_bytes(*batch, delivery);
  for (const auto& [subscriber, first, count] : matches_) {
    if (subscriber->feed->compacted && subscriber->feed->reader == delivery.reader)
      subscriber->feed->compacted->on_events(core_.directory().find(route->tag), batch, first, count);
    else if (subscriber->feed->start && subscriber->feed->reader == delivery.reader)
      deliver_live(*route, *subscriber->feed, {delivery, subscriber->reads(route->tag), first, count}, batch);
    else if (subscriber->feed->reader == delivery.reader)
      subscriber->feed->deliver(subscriber->reads(route->tag), batch, first, count);
    else
      subscriber->feed->deliver_replayed(route->tag, batch, first, count);
    mark_for_wake(*subscriber->feed);
  }
  if (batch->aimed) report_refused(*route, *batch, delivery);
  BatchHome::drop(batch);
}

StartGate* Dispatcher::find_or_add_gate(Feed& feed, TopicTag tag) const {
  if (!feed.start) return nullptr;
  SubscriptionStart& start = *feed.start;
  auto gate = start.gates.find(tag);
  if (gate == start.gates.end()) {
    const TopicRecord* record = start.gates_others ? core_.directory().find(tag) : nullptr;
    if (!record || (!record->replicas.empty() && !start.gates_replicated)) return nullptr;
    gate = start.gates.try_emplace(tag, core_.self(), *record, start.called_at, start.called_us).first;
  }
  return &gate->second;
}

// The replicas give a reader no old event, so its gate only judges what the start has skipped.
StartGate* Dispatcher::gate_of(Feed& feed, TopicTag tag) const {
  StartGate* gate = feed.reader == ReaderId{} ? find_or_add_gate(feed, tag) : nullptr;
  return gate && !gate->is_open() ? gate : nullptr;
}

void Dispatcher::deliver_live(const Route& route, Feed& feed, const StartGate::Held& events,
                              SharedBatch* batch) {
  std::uint32_t dropped = 0;
  if (StartGate* gate = gate_of(feed, route.tag)) {
    dropped = gate->admit(*common_.clock, events, batch->view(events.index).time_us);
    follow_gate(route, feed, *gate);
  }
  if (dropped < events.count)
    feed.deliver(events.from, batch, events.index + dropped, events.count - dropped);
}

void Dispatcher::follow_gate(const Route& route, Feed& feed, StartGate& gate) {
  if (gate.take_gap(common_.clock->now()))
    tell_unknown_gap(feed, *route.name, feed.start->called_on(), to_string(LossCause::late_start));
  if (gate.needs_service() && gated_.insert(&feed).second && !gate.has_evidence()) common_.waker->wake();
}

void Dispatcher::release(const Route& route, Feed& feed, StartGate& gate) {
  follow_gate(route, feed, gate);
  for (const StartGate::Held& held : gate.take_judgeable()) {
    if (const auto* delivery = std::get_if<Delivery>(&held.item)) {
      SharedBatch* batch = share_delivery(*delivery, route);
      deliver_live(route, feed, held, batch);
      BatchHome::drop(batch);
      mark_for_wake(feed);
    } else {
      pass_gap(route, feed, held.from, std::get<GapNotice>(held.item), false);
    }
  }
}

// A prompt start counts as the moment of the call. After a late one, the skipped events may be newer.
void Dispatcher::note_start(const Route& route, Feed& feed) {
  constexpr Duration prompt_within = std::chrono::seconds{5}, joins_within = std::chrono::seconds{1};
  // The first event may have opened the gate before the topic counts as ready.
  StartGate* gate = find_or_add_gate(feed, route.tag);
  if (!gate) return;
  const Time called_at = feed.start->called_at;
  const bool was_in_touch = core_.in_touch_since() <= called_at + joins_within;
  const bool is_prompt = common_.clock->now() - called_at < (was_in_touch ? prompt_within : joins_within);
  // A pattern counts as ready without the topics that its peer does not know yet.
  if (is_prompt && (feed.start->knew_topics || !feed.wildcard())) return;
  gate->on_late_start(core_.delivery_start(route.tag, feed.reader), feed.order());
  follow_gate(route, feed, *gate);
}

// The size of the events that at least one of `matches_` takes.
std::size_t Dispatcher::wanted_bytes(SharedBatch& batch, const Delivery& delivery) const {
  const auto takes_all = [&](const SubscriberIndex::Match& match) { return !match.subscriber->filter(); };
  const bool all = !batch.aimed && batch.restored.empty() && std::ranges::any_of(matches_, takes_all);
  if (all && delivery.count == batch.events.size()) return wire::events_of(delivery.batch.bytes()).size();
  std::size_t bytes = 0;
  for (std::uint32_t i = delivery.index; i < std::uint32_t{delivery.index} + delivery.count; ++i) {
    const auto takes = [&](const SubscriberIndex::Match& match) {
      return i - match.index < match.count && match.subscriber->feed->wants(batch, i);
    };
    if (all || std::ranges::any_of(matches_, takes)) bytes += wire::BatchBuilder::event_bytes(batch.view(i));
  }
  return bytes;
}

// Two kinds of events were meant for this peer and reach no subscription:
//   - A placeholder hides an event that shares its batch with names that this peer may not read.
//   - A publisher that does not see this peer's exact filters has chosen it as the only recipient.
void Dispatcher::report_refused(const Route& route, SharedBatch& batch, const Delivery& delivery) {
  const bool is_placeholder = wire::is_placeholder(wire::view_of(delivery.batch.bytes()));
  const bool is_exact = core_.announces_filters() && !route.interest.is_inexact();
  if (!is_placeholder && (delivery.reader != ReaderId{} || is_exact)) return;
  const auto is_unwanted = [&](std::uint32_t i) {
    wire::Target target;
    return !batch.elsewhere[i] && wire::parse_target(wire::target_of(batch.view(i)), target) &&
           target.count() > 0 &&
           std::ranges::none_of(route.subscribers, [&](const auto& s) { return s.feed->wants(batch, i); });
  };
  for (std::uint32_t i = delivery.index; i < delivery.index + delivery.count; ++i) {
    if (is_placeholder ? !wire::hides_covered_event(batch.view(i)) : !is_unwanted(i)) continue;
    const EventId id{batch.publisher, batch.incarnation, batch.first + i};
    for (const auto& subscriber : route.subscribers)
      if (!subscriber.provisional && subscriber_reads(subscriber, delivery.reader, delivery.order))
        notify(*subscriber.feed, Gap{*route.name, id, id.seq, id.seq, Gap::Reason::refused});
  }
}

void Dispatcher::on_gap(const GapNotice& notice) {
  const Route* route = subscriptions_.find_route(notice.topic);
  if (!route) return;
  const Gap gap = gap_of(notice, *route->name);
  const bool is_live = notice.reader == ReaderId{};
  const SubscriberIndex* index = is_live && notice.reason == GapReason::not_for_you
                                     ? SubscriptionTable::index_of(*route, *common_.clock)
                                     : nullptr;
  if (index) common_.home->count_filtered(index->indexed(notice.order) * (gap.last - gap.first + 1));
  for (const auto& subscriber : index ? index->unindexed() : std::span{route->subscribers}) {
    Feed& feed = *subscriber.feed;
    if (!is_live && feed.replays_with(route->tag, notice.reader)) {
      feed.tell_replayed(route->tag, gap);
      mark_for_wake(feed);
    }
    if (!subscriber_reads(subscriber, notice.reader, notice.order)) continue;
    if (feed.compacted && !is_live) {
      const auto topic = core_.topic(route->tag);
      feed.compacted->on_gap(gap, topic && topic->order ? topic->order->floor.keep_from : 0,
                             topic ? compaction_policy(topic->contract).since : 0);
      mark_for_wake(feed);
    } else {
      pass_gap(*route, feed, subscriber.reads(route->tag), notice, subscriber.provisional);
    }
  }
}

void Dispatcher::pass_gap(const Route& route, Feed& feed, const FeedTopic& from, const GapNotice& notice,
                          bool is_provisional) {
  const bool is_filtered = notice.reason == GapReason::not_for_you;
  const bool is_shown = !is_provisional && (!is_filtered || feed.subscription().shows_filtered());
  std::optional<GapNotice> rest = notice;
  if (StartGate* gate = is_shown ? gate_of(feed, route.tag) : nullptr) {
    rest = gate->admit(common_.clock->now(), notice, from);
    follow_gate(route, feed, *gate);
  }
  if (!rest) return;
  const Gap gap = gap_of(*rest, *route.name);
  if (notice.reader == ReaderId{} && !is_provisional && feed.recover(from, route.name, gap)) {
    mark_for_wake(feed);
  } else if (is_filtered) {
    if (feed.predicate()) common_.home->count_filtered(gap.last - gap.first + 1);
    if (feed.pass_over(gap)) mark_for_wake(feed);
  } else if (!is_provisional) {
    feed.tell_in_order(from, route.name, gap);
    mark_for_wake(feed);
  }
}

void Dispatcher::on_topic_change(const Route& route, const TopicNotice& notice) {
  const bool restarts =
      notice.kind == TopicNotice::Kind::renumbered || notice.kind == TopicNotice::Kind::moved;
  Status status;
  status.topic = *route.name;
  if (notice.kind == TopicNotice::Kind::lagging) {
    status.kind = Status::Kind::lagging;
    status.behind = notice.number;
    status.detail = notice.text;
  } else {
    status.kind = Status::Kind::topic_refused;
    status.detail = notice.text;
    if (notice.peer != PeerId{}) status.peer = notice.peer;
    if (notice.kind == TopicNotice::Kind::moved)
      route.members.reset();  // the next `ready` reads the new roster
  }
  for (const auto& subscriber : route.subscribers) {
    const auto* wait = subscriptions_.find_ready_wait(*subscriber.feed, route.tag);
    // Before its first `ready`, a subscription is told only of a restart that can repeat its events.
    const bool unready = wait && !wait->repeated;
    if (subscriber.provisional || (unready && !(restarts && subscriber.feed->received))) continue;
    notify(*subscriber.feed, status);
    if (restarts && !wait) subscriptions_.repeat_ready_wait(*subscriber.feed, route.tag);
  }
}

void Dispatcher::on_absence(const TopicNotice& notice) {
  const WallTime from{Duration{static_cast<Duration::rep>(notice.number)}};
  if (notice.topic == TopicTag{}) {
    for (const auto& feed : subscriptions_.feeds())
      if (feed->wildcard()) tell_unknown_gap(*feed, feed->subscription().pattern(), from, notice.text);
    return;
  }
  const Route* route = subscriptions_.find_route(notice.topic);
  if (!route) return;
  // A history reader learns from the replicas what has expired, but not what another log of this name had.
  const bool had_other_log = notice.peer != PeerId{};
  for (const auto& subscriber : route->subscribers)
    if (!subscriber.provisional &&
        (subscriber.feed->reader == notice.reader || (had_other_log && notice.reader == ReaderId{})))
      tell_unknown_gap(*subscriber.feed, *route->name, from, notice.text);
}

void Dispatcher::tell_unknown_gap(Feed& feed, const std::string& topic, WallTime from,
                                  std::string_view cause) {
  const WallTime to{Duration{static_cast<Duration::rep>(common_.clock->wall_us())}};
  notify(feed, Gap::unknown(topic, {std::min(from, to), to}, cause));
}

void Dispatcher::watch_members(const Route& route) {
  const TopicRecord* record = core_.directory().find(route.tag);
  const Roster* roster = core_.roster(route.tag);
  if (!route.members && roster && record && !hides_members(record->name, record->contract))
    route.members.emplace(*roster);
}

void Dispatcher::on_member_change(const Route& route, const PeerId& peer) {
  const Roster* roster = core_.roster(route.tag);
  if (!route.members || !roster) return;
  const MemberEvents::Change change = route.members->update(*roster, peer);
  if (change.before == change.after) return;
  for (const auto& subscriber : route.subscribers) {
    Feed& feed = *subscriber.feed;
    const std::string& pattern = feed.subscription().pattern();
    const bool one_of_domain = subscriber.domain_filter && !has_wildcard(pattern);
    const auto kind = change.status_for(one_of_domain ? std::string_view{pattern} : "");
    const auto* wait = subscriptions_.find_ready_wait(feed, route.tag);
    if (!kind || subscriber.provisional || (wait && !wait->repeated)) continue;
    Status status;
    status.kind = *kind;
    status.topic = *route.name;
    status.peer = peer;
    notify(feed, std::move(status));
  }
}

void Dispatcher::on_order_mismatch(const TopicNotice& notice) {
  const std::string& name = notice.text;
  const Order provided = subscriptions_.contract_order(notice.topic);
  for (const auto& feed : subscriptions_.feeds()) {
    const Order requested = feed->subscription().order().value_or(provided);
    if (!feed->wildcard() || gives(provided, requested) ||
        !pattern_reaches(feed->subscription().pattern(), name))
      continue;
    const std::pair<const Feed*, TopicTag> mismatch{feed.get(), notice.topic};
    if (std::ranges::find(reported_mismatches_, mismatch) != reported_mismatches_.end()) continue;
    reported_mismatches_.push_back(mismatch);
    Status status;
    status.kind = Status::Kind::topic_refused;
    status.topic = name;
    status.detail = order_error(name, provided, requested).detail;
    notify(*feed, std::move(status));
  }
}

void Dispatcher::refuse_for_patterns(const std::string& name, const Error& error) {
  Status status;
  status.kind = Status::Kind::topic_refused;
  status.topic = name;
  status.detail = error.detail;
  for (const auto& feed : subscriptions_.feeds())
    if (feed->wildcard() && pattern_reaches(feed->subscription().pattern(), name)) notify(*feed, status);
}

void Dispatcher::notify(Feed& feed, Item item) {
  feed.tell(std::move(item));
  mark_for_wake(feed);
}

void Dispatcher::notify_all(const Route& route, Status::Kind kind, const std::string& detail) {
  Status status;
  status.kind = kind;
  status.topic = *route.name;
  status.detail = detail;
  for (const auto& subscriber : route.subscribers)
    if (!subscriber.provisional) notify(*subscriber.feed, status);
}

void Dispatcher::notify_ready() {
  for (const auto& wait : subscriptions_.take_ready()) {
    Status status;
    status.kind = Status::Kind::ready;
    const Route* route = subscriptions_.find_route(wait.tag);
    if (route) {
      status.topic = *route->name;
      watch_members(*route);
    }
    notify(*wait.feed, std::move(status));
    if (route) note_start(*route, *wait.feed);
  }
}

void Dispatcher::refill(Feed& feed) {
  const auto find_batch = [this](TopicTag tag, const StreamKey& stream, SeqRange range) -> SharedBatch* {
    const Route* route = subscriptions_.find_route(tag);
    const EventRef cached = route ? core_.held(tag, stream, range) : EventRef{};
    return cached ? share_batch(cached, *route, 0) : nullptr;
  };
  if (feed.refill(find_batch)) mark_for_wake(feed);
}

void Dispatcher::mark_for_wake(Feed& feed) {
  if (!std::exchange(feed.touched, true)) to_wake_.push_back(&feed);
  if (feed.reader != ReaderId{}) busy_readers_.insert(&feed);
}

void Dispatcher::wake() {
  if (to_wake_.empty()) return;
  // A full queue can drain after it rejects an event but before its feed is marked as lagging. The consumer
  // then requests no refill, so this loop has to try one. The feeds are already marked, so the list does not
  // grow.
  for (Feed* feed : to_wake_) {
    if (feed->lags()) refill(*feed);
    feed->end_turn();
    note_replays(*feed);
  }
  for (Feed* feed : to_wake_) {
    feed->touched = false;
    if (feed->subscription().wake()) to_schedule_.push_back(feed->shared());
  }
  to_wake_.clear();
  common_.delivery->schedule(to_schedule_);
  to_schedule_.clear();
}

void Dispatcher::note_replays(Feed& feed) {
  if (feed.replays().empty() && replaying_.empty()) return;
  std::erase(replaying_, &feed);
  if (feed.replays().empty()) return;
  replaying_.push_back(&feed);
  const auto lacks_reader = [](const auto& replay) { return replay.second.reader() == ReaderId{}; };
  if (std::ranges::any_of(feed.replays(), lacks_reader)) common_.waker->wake();
}

void Dispatcher::forget(const Feed& feed) {
  std::erase(replaying_, &feed);
  std::erase_if(reported_mismatches_, [&](const auto& mismatch) { return mismatch.first == &feed; });
  std::erase(to_wake_, &feed);
  if (const auto gated = gated_.find(&feed); gated != gated_.end()) gated_.erase(gated);
}

void Dispatcher::forget(TopicTag topic) {
  std::erase_if(reported_mismatches_, [&](const auto& mismatch) { return mismatch.second == topic; });
}

void Dispatcher::close() {
  for (const auto& feed : subscriptions_.feeds()) {
    if (feed->subscription().polled()) continue;  // poll() returns the error `closed` instead.
    Status status;
    status.kind = Status::Kind::closed;
    notify(*feed, std::move(status));
  }
  wake();
  for (const auto& feed : subscriptions_.feeds()) feed->subscription().close();
}

SharedBatch* Dispatcher::share_batch(const EventRef& bytes, const Route& route, std::uint8_t hops) {
  SharedBatch* batch = common_.home->lend(bytes, route.name, hops);
  if (batch->named && !has_wildcard(*route.name)) mark_deleted_topics(*batch);
  mark_restored_copies(core_, route.tag, *batch);
  if (batch->named && has_wildcard(*route.name)) mark_copies_of_implicit_events(core_, route.tag, *batch);
  if (!batch->aimed) return batch;
  batch->elsewhere.resize(batch->events.size());
  for (std::uint32_t i = 0; i < batch->events.size(); ++i)
    batch->elsewhere[i] = !core_.is_for_us(batch->view(i));
  return batch;
}

// The events of a deleted topic stay in its domain. They must not appear in a new topic with the same name.
void Dispatcher::mark_deleted_topics(SharedBatch& batch) const {
  std::string_view name;
  const TopicRecord* record = nullptr;
  for (std::size_t i = 0; i < batch.topics.size(); ++i) {
    const wire::EventTopic& topic = batch.topics[i];
    if (topic.name.empty()) continue;
    if (topic.name != name) record = core_.directory().find(topic.name);
    name = topic.name;
    batch.former[i] = record && record->life != topic.life;
  }
}

}  // namespace boato
