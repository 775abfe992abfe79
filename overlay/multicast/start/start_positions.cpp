// SPDX-License-Identifier: Apache-2.0
#include "overlay/multicast/start/start_positions.hpp"

#include "overlay/multicast/base/common.hpp"
#include "overlay/multicast/base/mutants.hpp"

#include <algorithm>
#include <utility>

namespace boato {
namespace {

// An event that is so much older than the subscription is older by any working clock.
constexpr Duration start_clock_margin = std::chrono::seconds{30};
// After this time every hole counts as a loss. Four rounds of a minute suffice to hear of, and give up, as
// many unnamed streams as the stream set can hold.
constexpr Duration newcomer_period = std::chrono::minutes{10};
constexpr std::size_t evicted_streams_max = 4096;

}  // namespace

std::optional<StartPositions::Start> StartPositions::apply(Time now, LinkId from, const HaveEntry& entry) {
  // No other member knows the own stream better than this one.
  if (entry.tag == context_.own_tag) {
    const auto own = context_.streams.find(entry.tag);
    if (!own) return std::nullopt;
    return Start{*own, context_.streams[*own].frontier()};
  }
  const Seq upto = adjust_to_received(entry.tag, entry.upto);
  const bool is_owed = context_.causal && context_.reliable && upto < entry.upto;
  const auto stream = context_.streams.start_at(now, entry.tag, upto);
  if (!stream) return std::nullopt;
  voucher_.on_start(*stream, upto);
  if (!entry.runs.empty() && !receives_subset(context_, *stream))
    puller_.wanted(now, *stream, entry.runs.span().back().last, from);
  if (is_owed && !receives_subset(context_, *stream)) puller_.wanted(now, *stream, entry.upto, from);
  if (is_owed) return Start{*stream, entry.upto, true};
  // The frontier may be above `upto`, because it includes early batches that still wait for delivery.
  return Start{*stream, upto};
}

void StartPositions::repair_early_holes(Time now) {
  context_.streams.each([&](StreamIndex index, const Stream& stream) {
    if (!receives_subset(context_, index) && !stream.complete())
      puller_.wanted(now, index, stream.highest(), LinkId{});
  });
}

std::optional<StreamIndex> StartPositions::start_late(Time now, StreamTag tag, Seq upto, Duration within) {
  if (!participation_.started() || now - participation_.receiving_since() > within) return std::nullopt;
  if (const auto known = context_.streams.find(tag); known && context_.streams[*known].frontier() > Seq{})
    return std::nullopt;
  const auto stream = context_.streams.start_at(now, tag, upto);
  if (!stream) return std::nullopt;
  voucher_.on_start(*stream, upto);
  puller_.on_progress(now, *stream);
  if (const Seq heard = context_.streams.take_heard(tag); heard > upto)
    puller_.wanted(now, *stream, heard, LinkId{});
  return stream;
}

// Two clocks may be hours apart, so the publisher's clock alone must confirm the age. The stream's first and
// newest events must be further apart than the subscription was old when the newest arrived.
void StartPositions::on_hole(Time now, StreamIndex stream) {
  // The cache may evict the batch that shows the hole's age before the hole is given up.
  if (const Seq old = before_subscription(now, stream, Duration{0});
      old > Seq{} && old_holes_.size() < evicted_streams_max)
    old_holes_.insert_or_assign(context_.streams[stream].tag(), old);
  const Seq upto = before_subscription(now, stream, start_clock_margin);
  if (upto == Seq{} || context_.streams[stream].sparse()) return;
  const CachedBatch* newest = context_.cache.find(context_.slot, stream, context_.streams[stream].highest());
  if (!newest) return;
  const CachedBatch* first = context_.cache.find(context_.slot, stream, next(upto));
  const Duration subscribed = std::max(newest->at - participation_.receiving_since(), Duration{0});
  if (published_us(first) + static_cast<std::uint64_t>(subscribed.count()) < published_us(newest))
    puller_.on_not_owed(stream, upto);
}

void StartPositions::on_evicted(Time now, const HaveEntry& entry) {
  if (now - participation_.receiving_since() >= newcomer_period) return evicted_at_start_.clear();
  if (now - participation_.receiving_since() < start_clock_margin &&
      evicted_at_start_.size() < evicted_streams_max)
    evicted_at_start_.emplace(entry.tag, entry.upto);
}

// A cache drops events within seconds only if its publisher is fast. Then some of them arrive live.
bool StartPositions::was_evicted_before_start(const Puller::Lost& lost) const {
  const Stream& stream = context_.streams[lost.stream];
  const auto evicted = evicted_at_start_.find(stream.tag());
  const CachedBatch* newest = context_.cache.find(context_.slot, lost.stream, stream.highest());
  return evicted != evicted_at_start_.end() && evicted->second >= lost.range.last &&
         (!newest || newest->hops == 0);
}

// Clocks alone do not justify hiding a gap. In an unreliable topic no other member was asked for the events,
// so the gap is always reported there.
void StartPositions::classify(Time now, Puller::Lost& lost, Effects& fx) {
  using Why = Puller::Lost::Why;
  const auto old_hole = old_holes_.extract(context_.streams[lost.stream].tag());
  const Seq old_upto =
      std::max(old_hole && !context_.streams[lost.stream].begun() ? old_hole.mapped() : Seq{},
               before_subscription(now, lost.stream, Duration{0}));
  if (context_.reliable && lost.why == Why::in_vain && old_upto >= lost.range.last) {
    lost.why = Why::before_us;
    if (!was_evicted_before_start(lost)) report_unproven(now, fx);
  }
  if (lost.why == Why::before_us && !context_.streams[lost.stream].named()) last_unnamed_skip_ = now;
}

bool StartPositions::classify(Time now, const Voucher::Moved& lost, Effects& fx) {
  const auto old_hole = old_holes_.extract(context_.streams[lost.stream].tag());
  if (!old_hole || old_hole.mapped() < lost.lost.last || !lost.is_first || !context_.reliable ||
      context_.decided)
    return false;
  report_unproven(now, fx);
  return true;
}

void StartPositions::report_unproven(Time now, Effects& fx) {
  if (std::exchange(unproven_reported_at_, now) != now)
    report_unknown_loss(context_, participation_.receiving_since(), fx);
}

// A batch that arrived before the start positions came from a member that knew of the subscription. It must
// be delivered, so the position must not lie above it.
Seq StartPositions::adjust_to_received(StreamTag tag, Seq position) const {
  const auto index = context_.streams.find(tag);
  if (!index || context_.streams.last_change(*index) < participation_.receiving_since()) return position;
  const Stream& stream = context_.streams[*index];
  // In a causal topic, an early batch may have causes that will not be delivered.
  // Once the stream has begun, a batch below the frontier may still wait for its causes.
  // An unreliable topic does not wait for causes, so it may have delivered the batch already.
  if (context_.causal && context_.reliable) return stream.begun() ? Seq{} : position;
  if (stream.frontier() > Seq{}) return std::min(position, stream.frontier());
  if (stream.complete()) return position;
  return std::min(position, seq_before(stream.above().ranges().front().first));
}

// The end of the hole at the start of a stream, if the first event above the hole was published at least
// `clock_margin` before the subscription. Otherwise 0.
Seq StartPositions::before_subscription(Time now, StreamIndex index, Duration clock_margin) const {
  const Stream& stream = context_.streams[index];
  // A replica needs old events too, but it cannot store a stream of which no member has a batch.
  if (!participation_.started() || participation_.wants_history() || (context_.kept && stream.named()) ||
      (stream.sparse() && !stream.named()) || BOATO_MUTANT(mutant::events_before_subscription_lost))
    return {};
  const Time subscribed = participation_.receiving_since();
  if (now - subscribed >= newcomer_period) return {};
  // Omitted streams become known in rounds, so each skipped one extends the time for the others.
  const Time since = stream.named() ? subscribed : std::max(subscribed, last_unnamed_skip_);
  if (now - since >= 2 * context_.config.give_up_after) return {};
  // No member had a batch of an unnamed stream. It has no timestamp, and counts as old if no margin is asked.
  if (!stream.named()) return Seq{clock_margin == Duration{0} ? ~std::uint64_t{0} : 0};
  if (stream.complete() || stream.begun()) return {};
  const Seq first = stream.above().ranges().front().first;
  const std::uint64_t published = published_us(context_.cache.find(context_.slot, index, first));
  const auto margin_us = static_cast<std::uint64_t>(clock_margin.count());
  return published > 0 && published + margin_us < context_.self.wall_us(subscribed) ? seq_before(first)
                                                                                    : Seq{};
}

// The timestamp of the batch's first event by its publisher's clock, or 0 if it is unknown.
std::uint64_t StartPositions::published_us(const CachedBatch* cached) const {
  if (!cached) return 0;
  const auto batch = parse_in(context_, cached->bytes);
  if (!batch) return 0;
  wire::EventCursor cursor{batch->events};
  wire::EventView event;
  return cursor.next(event) ? event.time_us : 0;
}

}  // namespace boato
