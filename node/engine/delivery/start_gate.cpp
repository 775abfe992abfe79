// SPDX-License-Identifier: Apache-2.0
#include "node/engine/delivery/start_gate.hpp"

#include "node/engine/base/mutants.hpp"
#include "node/engine/base/ports.hpp"
#include "overlay/membership/topic_record.hpp"
#include "overlay/wire/batch.hpp"
#include "overlay/wire/contract.hpp"

#include <algorithm>
#include <utility>

namespace boato {
namespace {

constexpr std::size_t gate_bytes_max = std::size_t{4} << 20, gate_item_bytes = 128;
constexpr std::size_t gate_streams_pruned_above = 16384, gate_first_runs_max = 256;
// A busy topic always has events in transit, and asking about them would cost every subscriber a round trip.
constexpr Duration in_transit_for = std::chrono::milliseconds{250};
constexpr Duration clock_lead_max = std::chrono::seconds{1}, pace_shown_after = std::chrono::seconds{1};
// A live event that seems older was resent, or has a wrong date. Replicas can tell which.
constexpr Duration live_age_max = std::chrono::seconds{10};
constexpr Duration gate_wait_told_after = std::chrono::seconds{2};
// Repair brings old events in many batches, which share one gap.
constexpr Duration gate_gaps_apart = std::chrono::seconds{1};
// Repair finds an old stream within seconds. Fetching all of a long history takes longer.
constexpr Duration gate_opens_after = std::chrono::minutes{1},
                   used_gate_opens_after = std::chrono::minutes{10};

StreamKey stream_of_batch(const Delivery& delivery) {
  const wire::BatchView batch = wire::view_of(delivery.batch.bytes());
  return {batch.publisher, batch.incarnation};
}

std::size_t held_cost(const StartGate::Held& held) {
  const auto* delivery = std::get_if<Delivery>(&held.item);
  return gate_item_bytes + (delivery ? delivery->batch.size() : 0);
}

}  // namespace

StartGate::StartGate(const Self& self, const TopicRecord& record, Time called_at, std::uint64_t called_us)
    : self_{self}, called_at_{called_at}, called_us_{called_us} {
  reset(record);
}

// Nothing repairs an unreliable topic, so it brings no old event.
void StartGate::reset(const TopicRecord& record) {
  // In a uniform or totally ordered topic, the publishers send the held events again, and in another order.
  if (wire::is_decided(record.contract)) drop_held();
  // A total order has one start. An open stream would pass its events while the gate drops later numbers.
  if (wire::is_total(record.contract.order)) opened_.clear();
  topic_ = record.id;
  has_replicas_ = !record.replicas.empty();
  orders_streams_ = record.contract.order > Order::fifo;
  is_reliable_ = record.contract.reliability != Reliability::unreliable;
  is_open_ = (held_.empty() && !is_reliable_) || BOATO_MUTANT(mutant::old_events_pass_the_gate);
  evidence_.reset();
  first_number_ = next_number_ = 0;
  asked_about_.clear();
  first_runs_.clear();
  calm_since_ = never;
}

void StartGate::on_renumbered() {
  const auto is_numbered = [](const Held& held) {
    const auto* delivery = std::get_if<Delivery>(&held.item);
    return delivery ? delivery->number > 0 : std::get<GapNotice>(held.item).by_number;
  };
  if (std::ranges::any_of(held_, is_numbered)) drop_held();
}

void StartGate::drop_held() {
  if (held_.empty()) return;
  owes_gap_ = true;
  next_gap_at_ = gap_told_at_;  // An earlier gap does not cover these items.
  held_.clear();
  waiting_.clear();
  held_bytes_ = 0;
}

// A clock spares a question, or causes a gap, but never drops an event in silence. The time of the call is
// also derived from the monotonic clock, because a device sets its wall clock when it gets a network. If that
// clock has been set back, either reading may be the right one.
std::optional<StartEvidence::Bounds> StartGate::judge(const ClockPort& clock, const Held& events,
                                                      std::uint64_t time_us) {
  const auto& delivery = std::get<Delivery>(events.item);
  const StreamKey stream = stream_of_batch(delivery);
  const bool is_live = delivery.hops > 0 || stream == StreamKey{self_.id, self_.incarnation};
  const Duration age{static_cast<Duration::rep>(clock.wall_us() - time_us)};
  const Duration since_call =
      std::min(clock.now() - called_at_, Duration{static_cast<Duration::rep>(clock.wall_us() - called_us_)});
  const bool seems_old = age > since_call + (is_live ? in_transit_for : Duration{0});
  if (((is_live && age <= live_age_max) || !has_replicas_) && !seems_old && age >= -clock_lead_max) {
    // The publisher's clock may be ahead. In a total order, its old event would open the gate for all.
    const Seq old = evidence_ ? evidence_->of(tag_of(stream)).value_or(StartEvidence::Bounds{}).least : Seq{};
    return StartEvidence::Bounds{old, old};
  }
  // The outbox sends the events of earlier processes, which have all ended before the call.
  if (stream.publisher == self_.id && stream.incarnation < self_.incarnation &&
      (self_.flags & wire::flag_outbox) != 0)
    return StartEvidence::Bounds{Seq{UINT64_MAX}, Seq{UINT64_MAX}, true};
  auto bounds = bounds_of(stream);
  if (!bounds || has_replicas_ || bounds->is_first_hand || !seems_old) return bounds;
  // The linked members may have been cut off from the publisher too, so they cannot show that an event is
  // new. Members also pass old events on as if they were live.
  const Time arrived = std::min(events.held_at, clock.now());
  if (is_live && has_slow_clock(stream, arrived, age - (clock.now() - arrived))) return bounds;
  bounds->most = Seq{UINT64_MAX};
  return bounds;
}

// Old events come in a burst, so their ages differ, while the live events of a publisher whose clock is
// behind all seem equally old.
bool StartGate::has_slow_clock(const StreamKey& stream, Time arrived, Duration age) {
  if (age > cached_age_max) return true;
  Pace& pace = paces_.try_emplace(stream, Pace{arrived, age}).first->second;
  if (std::chrono::abs(age - pace.age) > pace_shown_after / 2) pace = {arrived, age};
  return arrived - pace.since >= pace_shown_after;
}

bool StartGate::is_behind_held(const StreamKey& stream) const {
  return orders_streams_ ? !held_.empty() : waiting_.contains(stream);
}

bool StartGate::passes(const StreamKey& stream, Seq first) {
  const auto opened = opened_.find(stream);
  if (opened == opened_.end() || first < opened->second.first) return false;
  opened->second.was_active = true;
  return true;
}

// A pruned stream is judged again if it continues.
void StartGate::prune_streams() {
  if (opened_.size() + paces_.size() <= gate_streams_pruned_above || !held_.empty()) return;
  std::erase_if(opened_, [](const auto& stream) { return !stream.second.was_active; });
  for (auto& [stream, opening] : opened_) opening.was_active = false;
  paces_.clear();
  asked_about_.clear();
}

StreamTag StartGate::tag_of(const StreamKey& stream) const {
  return wire::stream_tag(*self_.crypto, topic_, stream.publisher, stream.incarnation);
}

// Without replicas, each stream gets a survey that begins after its arrival, unless its publisher answers an
// earlier one. That survey may have missed the publisher, or have heard an earlier process of it.
std::optional<StartEvidence::Bounds> StartGate::bounds_of(const StreamKey& stream) {
  const auto bounds = evidence_ ? evidence_->of(tag_of(stream)) : std::nullopt;
  if (!bounds || has_replicas_ || bounds->is_first_hand || asked_about_.contains(stream)) return bounds;
  evidence_.reset();
  return std::nullopt;
}

std::uint32_t StartGate::admit(const ClockPort& clock, const Held& events, std::uint64_t time_us) {
  const auto& delivery = std::get<Delivery>(events.item);
  const StreamKey stream = stream_of_batch(delivery);
  const bool must_wait = is_behind_held(stream);
  const std::uint64_t before = wire::first_of(delivery.batch.bytes()).raw() + events.index - 1;
  note_arrival(stream, {Seq{before + 1}, Seq{before + events.count}});
  if (!must_wait && passes(stream, Seq{before + 1})) return 0;
  const auto bounds = must_wait ? std::nullopt : judge(clock, events, time_us);
  if (!bounds) {
    hold(clock.now(), stream, events);
    return events.count;
  }
  const auto dropped = static_cast<std::uint32_t>(
      std::min<std::uint64_t>(events.count, std::max(bounds->most.raw(), before) - before));
  if (dropped > 0) {
    const bool may_be_new = before + dropped > bounds->least.raw();
    owes_gap_ = owes_gap_ || may_be_new;
    // The period of a gap ends when it is told, so it does not cover an event that may be newer.
    if (may_be_new && bounds->most == Seq{UINT64_MAX} && std::min(events.held_at, clock.now()) > gap_told_at_)
      next_gap_at_ = gap_told_at_ + gate_gaps_apart;
    calm_since_ = never;
  }
  if (dropped == events.count) return dropped;
  if (next_gap_at_ != never) next_gap_at_ = clock.now();  // The gap precedes the stream's first event.
  opened_.insert_or_assign(stream, Opening{Seq{before + dropped + 1}});
  // Whatever follows a new event in a total order is new.
  is_open_ = delivery.number > 0 && wire::is_total(delivery.order);
  if (is_open_) first_number_ = delivery.number + (events.index - delivery.index) + dropped;
  return dropped;
}

std::optional<GapNotice> StartGate::admit(Time now, const GapNotice& gap, const FeedTopic& from) {
  const StreamKey stream{gap.publisher, gap.incarnation};
  const bool must_wait = is_behind_held(stream);
  if (!must_wait && (passes(stream, gap.first) || (!gap.by_number && gap.publisher == PeerId{}))) return gap;
  std::optional<StartEvidence::Bounds> old = gap.by_number ? std::nullopt : bounds_of(stream);
  if (gap.by_number && evidence_ && evidence_->is_complete)
    old = {Seq{evidence_->number.value_or(0)},
           evidence_->is_number_final ? Seq{evidence_->number.value_or(0)} : gap.last};
  if (must_wait || !old) {
    hold(now, stream, {gap, from});
    return std::nullopt;
  }
  // A subscription would fetch the events of a numbered gap from the log, whatever their age.
  const Seq skipped = has_replicas_ && gap.reason != GapReason::not_for_you ? old->most : old->least;
  owes_gap_ = owes_gap_ || std::max(gap.first, next(old->least)) <= std::min(gap.last, skipped);
  if (gap.last <= skipped) return std::nullopt;
  GapNotice rest = gap;
  rest.first = std::max(gap.first, next(skipped));
  return rest;
}

void StartGate::hold(Time now, const StreamKey& stream, Held item) {
  held_since_ = std::min(held_since_, now);
  item.held_at = std::min(item.held_at, now);
  if (waiting_.insert(stream).second && evidence_ && !evidence_->is_complete)
    evidence_->awaited.insert(stream.publisher);
  held_bytes_ += held_cost(item);
  held_.push_back(std::move(item));
  while (held_bytes_ > gate_bytes_max && held_.size() > 1) drop_oldest();
}

void StartGate::drop_oldest() {
  const Held& oldest = held_.front();
  if (const auto* delivery = std::get_if<Delivery>(&oldest.item)) {
    Seq& skipped = skipped_[tag_of(stream_of_batch(*delivery))];
    skipped = std::max(skipped,
                       Seq{wire::first_of(delivery->batch.bytes()).raw() + oldest.index + oldest.count - 1});
    has_overflowed_ = true;
  } else {
    owes_gap_ = true;
  }
  held_bytes_ -= held_cost(oldest);
  held_.pop_front();
}

void StartGate::note_arrival(const StreamKey& stream, SeqRange events) {
  if (first_runs_.size() >= gate_first_runs_max) return;
  SeqRange& run = first_runs_.try_emplace(stream, events).first->second;
  if (events.first == next(run.last)) run.last = events.last;
}

// The core delivers a new stream before it has its start positions, which may then cover those events.
void StartGate::on_late_start(DeliveryStart skipped, std::optional<Order> order) {
  if (!is_reliable_) return;
  for (const auto& [stream, run] : first_runs_)
    if (const auto start = skipped.streams.find(tag_of(stream));
        start != skipped.streams.end() && start->second <= run.last)
      start->second = std::min(start->second, Seq{run.first.raw() - 1});
  skipped_.merge(skipped.streams);
  skipped_number_ = skipped.number;
  next_number_ = wire::is_total(order.value_or(Order::total)) ? skipped.next_number : 0;
}

void StartGate::set_evidence(std::shared_ptr<StartEvidence> evidence) {
  evidence_ = std::move(evidence);
  judged_revision_ = 0;
  for (const StreamKey& stream : waiting_) {
    evidence_->awaited.insert(stream.publisher);
    asked_about_.insert(stream);
  }
}

std::deque<StartGate::Held> StartGate::take_judgeable() {
  if (!evidence_ || std::exchange(judged_revision_, evidence_->revision) == evidence_->revision) return {};
  waiting_.clear();
  held_bytes_ = 0;
  return std::exchange(held_, {});
}

// A start position of a stream that no witness knows stands for no event.
void StartGate::judge_skipped() {
  owes_gap_ = std::exchange(skipped_number_, 0) > evidence_->number.value_or(0) || owes_gap_;
  const bool has_skipped_new = std::ranges::any_of(skipped_, [&](const auto& entry) {
    const auto known = evidence_->streams.find(entry.first);
    return known == evidence_->streams.end() ? has_overflowed_ : entry.second > known->second.least;
  });
  // A total order skips no number after its first one, wherever the streams have begun.
  const bool may_begin_in_time = first_number_ == 0 && next_number_ > 0 && evidence_->number &&
                                 (*evidence_->number >= next_number_ - 1 || !held_.empty());
  if (has_skipped_new && may_begin_in_time && !has_overflowed_ && !owes_gap_) return;
  const bool has_begun_in_time = first_number_ > 0 && evidence_->number >= first_number_ - 1;
  owes_gap_ = owes_gap_ || (has_skipped_new && !has_begun_in_time);
  skipped_.clear();
}

bool StartGate::take_gap(Time now) {
  if (evidence_ && evidence_->is_complete) {
    // A gap that is older than the replicas' answers does not cover the events that they cannot date.
    if (has_replicas_ && judged_revision_ != evidence_->revision && gap_told_at_ < now) gap_told_at_ = never;
    judge_skipped();
  }
  const bool is_first = std::exchange(owes_gap_, false) && gap_told_at_ == never;
  if (!is_first && now < next_gap_at_) return false;
  gap_told_at_ = now;
  next_gap_at_ = never;
  return true;
}

bool StartGate::take_long_wait(Time now) {
  if (held_.empty()) held_since_ = never;
  return held_since_ <= now - gate_wait_told_after && !std::exchange(has_told_wait_, true);
}

void StartGate::review(Time now, Time repairable_since, Time repairable_until) {
  calm_since_ = needs_evidence() ? never : std::max(std::min(calm_since_, now), repairable_since);
  const Duration patience = evidence_ ? used_gate_opens_after : gate_opens_after;
  is_open_ = is_open_ || (calm_since_ <= repairable_until - patience &&
                          now - called_at_ >= (has_replicas_ ? 2 * gate_opens_after : cached_age_max));
  prune_streams();
}

}  // namespace boato
