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

void RepeatCheck::add(StreamTag stream, const EventRef& batch) {
  const bool is_queued = std::ranges::any_of(
      claims_, [&](const Claim& claim) { return std::ranges::equal(claim.batch.bytes(), batch.bytes()); });
  if (is_queued || (withholds(stream) && (claims_.size() >= claims_max || bytes_ >= claimed_bytes_max)))
    return;
  bytes_ += batch.size();
  claims_.push_back({stream, batch});
}

const RepeatCheck::Claim* RepeatCheck::start_read() {
  return claims_.empty() || std::exchange(is_reading_, true) ? nullptr : &claims_.front();
}

RepeatCheck::Claim RepeatCheck::finish_read() {
  Claim claim = std::move(claims_.front());
  claims_.erase(claims_.begin());
  bytes_ -= claim.batch.size();
  is_reading_ = false;
  return claim;
}

bool RepeatCheck::withholds(StreamTag stream) const {
  return is_contested(stream) || std::ranges::count(claims_, stream, &Claim::stream) > 0;
}

}  // namespace boato
