// SPDX-License-Identifier: Apache-2.0
#include "overlay/replica/repeat_check.hpp"

#include "overlay/wire/dropped_event.hpp"
#include "overlay/wire/placeholder.hpp"

#include <algorithm>
#include <utility>

namespace boato {

namespace {

constexpr std::size_t claims_max = 256, claimed_bytes_max = std::size_t{4} << 20;

// The encoded events of the batch from `first` on.
Bytes events_from(const wire::BatchView& batch, Seq first) {
  Bytes events = batch.events;
  for (Seq seq = batch.first; seq < first; seq = next(seq))
    events = events.subspan(wire::event_bytes(events));
  return events;
}

// Removes the first of the encoded events. The result is empty if an outbox has dropped that event.
Bytes take_event(Bytes& events) {
  const Bytes encoded = events.first(wire::event_bytes(events));
  events = events.subspan(encoded.size());
  wire::EventView event;
  return wire::EventCursor{encoded}.next(event) && wire::is_dropped(event) ? Bytes{} : encoded;
}

}  // namespace

// A placeholder stands for events whose bytes are gone. So does an event that an outbox has dropped, which
// the replicas may have got before that.
bool contradicts(const wire::BatchView& a, const wire::BatchView& b) {
  const Seq first = std::max(a.first, b.first), last = std::min(a.last(), b.last());
  if (first > last || wire::is_placeholder(a) || wire::is_placeholder(b)) return false;
  Bytes of_a = events_from(a, first), of_b = events_from(b, first);
  for (Seq seq = first; seq <= last; seq = next(seq)) {
    const Bytes one = take_event(of_a), other = take_event(of_b);
    if (!one.empty() && !other.empty() && !std::ranges::equal(one, other)) return true;
  }
  return false;
}

bool contain_all(std::span<const EventRef> batches, SeqRange range) {
  std::vector<std::pair<Seq, Seq>> parts;
  for (const EventRef& bytes : batches) {
    const wire::BatchView batch = wire::view_of(bytes.bytes());
    parts.emplace_back(batch.first, batch.last());
  }
  std::ranges::sort(parts);
  Seq lacking = range.first;
  for (const auto& [first, last] : parts)
    if (first <= lacking) lacking = std::max(lacking, next(last));
  return lacking > range.last;
}

void RepeatCheck::add(StreamTag stream, const EventRef& batch) {
  const bool is_queued = std::ranges::any_of(
      claims_, [&](const Claim& claim) { return std::ranges::equal(claim.batch.bytes(), batch.bytes()); });
  if (is_queued || (withholds(stream) && (claims_.size() >= claims_max || bytes_ >= claimed_bytes_max)))
    return;
  bytes_ += batch.size();
  const wire::BatchView view = wire::view_of(batch.bytes());
  claims_.push_back(
      {stream, batch, {view.publisher, view.incarnation, Seq{view.first.raw() - 1}, view.last()}});
}

const RepeatCheck::Claim* RepeatCheck::start_read() {
  return claims_.empty() || std::exchange(is_reading_, true) ? nullptr : &claims_.front();
}

const RepeatCheck::Claim* RepeatCheck::awaiting(const StreamSpan& span) const {
  return is_reading_ && claims_.front().open == span ? &claims_.front() : nullptr;
}

void RepeatCheck::finish_read(Seq upto) {
  is_reading_ = false;
  Claim& claim = claims_.front();
  claim.open.from = std::max(claim.open.from, upto);
  if (claim.open.from < claim.open.upto) return;
  bytes_ -= claim.batch.size();
  claims_.erase(claims_.begin());
}

bool RepeatCheck::withholds(StreamTag stream) const {
  return is_contested(stream) || std::ranges::count(claims_, stream, &Claim::stream) > 0;
}

}  // namespace boato
