// SPDX-License-Identifier: Apache-2.0
#include "overlay/order/heads.hpp"

#include "overlay/base/mutant.hpp"

#include <algorithm>

namespace boato {
namespace {

constexpr auto stream_of = [](const auto& head) { return head.cause.stream; };

}  // namespace

void Heads::saw(Time now, StreamTag stream, Seq last, Bytes causes) {
  wire::CausesReader reader{causes};
  wire::Cause cause;
  while (reader.next(cause)) {
    if (repeats_) {
      raise(now, cause, true);
      continue;
    }
    const auto covered = std::ranges::lower_bound(heads_, cause.stream, {}, stream_of);
    const bool there = covered != heads_.end() && covered->cause.stream == cause.stream;
    if (BOATO_MUTANT(458)) continue;                                      // names what others have named
    if (there && (covered->cause.seq <= cause.seq || BOATO_MUTANT(457)))  // 457: an older one covers a newer
      heads_.erase(covered);
  }
  raise(now, {stream, last});
}

void Heads::raise(Time now, const wire::Cause& cause, bool is_repeat) {
  const auto at = std::ranges::lower_bound(heads_, cause.stream, {}, stream_of);
  if (at == heads_.end() || at->cause.stream != cause.stream)
    heads_.insert(at, {cause, now, is_repeat});
  else if (at->cause.seq < cause.seq)
    *at = {cause, now, is_repeat};
  else if (at->cause.seq == cause.seq && is_repeat)
    at->is_repeat = true;
}

void Heads::published(Time now, StreamTag own, Seq last) {
  if (!repeats_) heads_.clear();
  for (Head& head : heads_) head.is_repeat = true;
  raise(now, {own, last}, repeats_);
}

std::span<const wire::Cause> Heads::of_next(Time now, StreamTag own) {
  if (forget_after_ != Duration::max())
    std::erase_if(heads_,
                  [&](const Head& h) { return h.at + (h.is_repeat ? repeat_for : forget_after_) <= now; });
  if (heads_.size() > wire::causes_max) {
    std::vector<Time> times;
    for (const Head& h : heads_) times.push_back(h.at);
    const auto oldest = times.begin() + static_cast<std::ptrdiff_t>(times.size() - wire::causes_max);
    std::ranges::nth_element(times, oldest);
    std::erase_if(heads_, [&](const Head& h) { return h.at < *oldest; });
  }
  next_.clear();
  for (const Head& h : heads_)
    if (h.cause.stream != own && next_.size() < wire::causes_max) next_.push_back(h.cause);
  if (BOATO_MUTANT(451)) next_.clear();                                 // names no causes
  if (BOATO_MUTANT(452) && !next_.empty()) next_.erase(next_.begin());  // one cause too few
  return next_;
}

}  // namespace boato
