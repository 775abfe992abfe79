// SPDX-License-Identifier: Apache-2.0
#include "node/engine/delivery/handed_events.hpp"

#include "node/engine/delivery/gap_loss.hpp"

#include <algorithm>
#include <array>
#include <cstring>
#include <functional>

namespace boato {
namespace {

bool names_stream(const Gap& gap) { return gap.stream && gap.stream->publisher != PeerId{}; }

std::string loss_name(Gap::Reason reason) {
  constexpr std::array<std::string_view, 4> names{"lost", "expired", "overflow", "refused"};
  return std::string{names.at(static_cast<std::size_t>(reason))};
}

std::string unnamed_loss_name(const Gap& gap) {
  return gap.cause.empty() ? loss_name(gap.reason) : gap.cause;
}

CarriedEvent first_in(const Gap& gap) {
  return CarriedEvent::of(gap.topic, {gap.stream->publisher, gap.stream->incarnation, gap.first});
}

}  // namespace

CarriedEvent CarriedEvent::of(std::string_view carrier, const EventId& id) {
  constexpr std::uint64_t odd_multiplier = 0x9e3779b97f4a7c15;
  std::uint64_t publisher = 0;  // The beginning of a public key is as good as a hash of it.
  std::memcpy(&publisher, id.publisher.raw.data(), sizeof publisher);
  return {std::hash<std::string_view>{}(carrier) ^ (publisher + id.incarnation) * odd_multiplier, id.seq};
}

HandedEvents::Stream& HandedEvents::edit(std::uint64_t stream) {
  if (const auto known = recent_.find(stream); known != recent_.end()) return known->second;
  auto older = older_.extract(stream);
  const bool has_allowance = shared_streams.load(std::memory_order_relaxed) < shared_streams_max;
  if (recent_.size() >= (has_allowance ? streams_most : streams_least)) {
    has_forgotten_ = has_forgotten_ || !older_.empty();
    shared_streams -= older_.size();
    older_ = std::exchange(recent_, {});
  }
  if (older) return recent_.insert(std::move(older)).position->second;
  ++shared_streams;
  return recent_[stream];
}

void HandedEvents::add_events(const CarriedEvent& first, std::uint64_t count) {
  Stream& stream = edit(first.stream);
  const Stream before = stream;
  stream.first = before.count == 0 ? first.seq : std::min(before.first, first.seq);
  stream.last = std::max(before.last, first.seq + count - 1);
  stream.count += count;
  stream.numbered_gaps = numbered_gaps_;
  // Without an order, a late event can fill a part of a skip.
  if (first.seq <= before.last) stream.vague_upto = before.last;
  if (before.count == 0 || first.seq <= before.last + 1) return;
  const Hole hole{{first.stream, before.last + 1}, first.seq - before.last - 1, numbered_reason_};
  if (before.numbered_gaps != numbered_gaps_)
    add_hole(holes_, &Stream::forgotten_upto, hole);
  else
    add_hole(skips_, &Stream::vague_upto, hole);
}

void HandedEvents::add_gap(const Gap& gap) {
  if (!is_loss(gap)) return;
  if (names_stream(gap)) {
    add_hole(holes_, &Stream::forgotten_upto, {first_in(gap), gap.last - gap.first + 1, gap.reason});
  } else if (gap.between) {
    period_cause_ = unnamed_loss_name(gap);
  } else {
    ++numbered_gaps_;
    numbered_reason_ = gap.reason;
  }
}

void HandedEvents::add_hole(std::vector<Hole>& holes, std::uint64_t Stream::*unlisted_upto,
                            const Hole& hole) {
  if (Hole* last = holes.empty() ? nullptr : &holes.back(); last && last->reason == hole.reason &&
                                                            last->first.stream == hole.first.stream &&
                                                            last->first.seq + last->count == hole.first.seq) {
    last->count += hole.count;
    return;
  }
  holes.push_back(hole);
  if (holes.size() <= holes_max) return;
  const Hole oldest = holes.front();
  holes.erase(holes.begin());
  std::uint64_t& upto = edit(oldest.first.stream).*unlisted_upto;
  upto = std::max(upto, oldest.first.seq + oldest.count - 1);
}

void HandedEvents::clear() {
  shared_streams -= recent_.size() + older_.size();
  recent_.clear();
  older_.clear();
  holes_.clear();
  skips_.clear();
  numbered_gaps_ = 0;
  period_cause_.clear();
  has_forgotten_ = false;
}

EventFinding HandedEvents::find(const CarriedEvent& event) const {
  for (const Hole& hole : holes_)
    if (event.is_among(hole.first, hole.count)) return {EventPlace::in_gap, loss_name(hole.reason)};
  const Streams& streams = recent_.contains(event.stream) ? recent_ : older_;
  const auto known = streams.find(event.stream);
  const Stream stream = known == streams.end() ? Stream{} : known->second;
  const bool is_later = stream.count > 0 && event.seq > stream.last;
  const bool is_within = stream.count > 0 && event.seq >= stream.first && !is_later;
  if (event.seq <= stream.forgotten_upto || (has_forgotten_ && !is_within && !is_later))
    return {EventPlace::forgotten};
  if (is_within && event.seq > stream.vague_upto) {
    const auto covers = [&](const Hole& skip) { return event.is_among(skip.first, skip.count); };
    if (std::ranges::any_of(skips_, covers)) return {EventPlace::skipped, period_cause_};
    return {EventPlace::delivered};
  }
  if (is_within)
    return {stream.count == stream.last - stream.first + 1 ? EventPlace::delivered : EventPlace::between};
  const bool may_be_numbered = numbered_gaps_ != (is_later ? stream.numbered_gaps : 0);
  const EventPlace outside = stream.count == 0 ? EventPlace::unseen : EventPlace::earlier;
  return {is_later ? EventPlace::later : outside,
          may_be_numbered ? loss_name(numbered_reason_) : period_cause_};
}

std::optional<EventFinding> HandedEvents::find_in(const Gap& gap, const CarriedEvent& event) {
  if (!is_loss(gap)) return std::nullopt;
  if (!names_stream(gap)) return EventFinding{EventPlace::unseen, unnamed_loss_name(gap)};
  if (!event.is_among(first_in(gap), gap.last - gap.first + 1)) return std::nullopt;
  return EventFinding{EventPlace::in_gap, loss_name(gap.reason)};
}

}  // namespace boato
