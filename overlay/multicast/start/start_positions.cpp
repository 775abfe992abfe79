// SPDX-License-Identifier: Apache-2.0
#include "overlay/multicast/start/start_positions.hpp"

#include "overlay/multicast/base/common.hpp"
#include "overlay/multicast/base/mutants.hpp"

#include <algorithm>
#include <utility>

namespace boato {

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
  // A stream without a name has only a start position, which may be from an earlier life of the topic.
  const auto known = context_.streams.find(tag);
  const Seq frontier = known ? context_.streams[*known].frontier() : Seq{};
  if (frontier > Seq{} && (context_.streams[*known].named() || frontier >= upto)) return std::nullopt;
  const auto stream = context_.streams.start_at(now, tag, upto);
  if (!stream) return std::nullopt;
  voucher_.on_start(*stream, upto);
  puller_.on_progress(now, *stream);
  if (const Seq heard = context_.streams.take_heard(tag); heard > upto)
    puller_.wanted(now, *stream, heard, LinkId{});
  return stream;
}

// An unreliable topic searches for nothing, so its holes are those of the events in flight.
bool StartPositions::may_be_too_low() const {
  return context_.reliable && !participation_.is_owed_everything() &&
         !BOATO_MUTANT(mutant::events_before_subscription_lost);
}

void StartPositions::report_unproven(Time now, LossCause cause, Effects& fx) {
  if (std::exchange(unproven_reported_at_, now) != now)
    UnknownLoss{cause, context_.tag, context_.self.wall_us(participation_.subscribed_since())}.report(fx);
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

}  // namespace boato
