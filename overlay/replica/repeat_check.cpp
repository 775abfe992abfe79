// SPDX-License-Identifier: Apache-2.0
#include "overlay/replica/repeat_check.hpp"

#include "overlay/wire/placeholder.hpp"

#include <algorithm>
#include <utility>

namespace boato {

namespace {

constexpr std::size_t claims_max = 256, claimed_bytes_max = std::size_t{4} << 20;

// The encoded events of the batch from `first` to `last`.
Bytes events_between(const wire::BatchView& batch, Seq first, Seq last) {
  std::size_t begin = 0, end = 0;
  for (Seq seq = batch.first; seq <= last; seq = next(seq)) {
    if (seq == first) begin = end;
    end += wire::event_bytes(batch.events.subspan(end));
  }
  return batch.events.subspan(begin, end - begin);
}

}  // namespace

// A placeholder stands for events whose bytes are gone.
bool contradicts(const wire::BatchView& a, const wire::BatchView& b) {
  const Seq first = std::max(a.first, b.first), last = std::min(a.last(), b.last());
  return first <= last && !wire::is_placeholder(a) && !wire::is_placeholder(b) &&
         !std::ranges::equal(events_between(a, first, last), events_between(b, first, last));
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
