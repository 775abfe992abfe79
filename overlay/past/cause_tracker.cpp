// SPDX-License-Identifier: Apache-2.0
#include "overlay/past/cause_tracker.hpp"

#include "overlay/base/identity_mutants.hpp"
#include "overlay/base/mutant.hpp"
#include "overlay/effects/unknown_loss.hpp"

namespace boato {

// A quorum had stored the predecessor before this stream was sent, so the reader may ask for all of it.
// Only an earlier stream of the same publisher counts, which rules out cycles.
bool CauseTracker::awaits_predecessor(Time now, ReadPosition& position, const EventRef& batch) {
  const auto cause = reader_.is_bounded ? std::nullopt : wire::predecessor_of(batch.bytes());
  ReadPosition* earlier = cause ? positions_.find(cause->stream) : nullptr;
  if (!cause || is_met(now, *cause) || BOATO_MUTANT(mutant::predecessor_ignored) ||
      (earlier && (earlier->key.publisher != position.key.publisher || earlier->key >= position.key))) {
    end_wait(now, position);
    return false;
  }
  if (earlier) positions_.request(now, *earlier, cause->seq);
  position.awaited = cause;
  waiting_.insert(position.tag);
  reader_.wake(now + ReaderState::poll_interval);
  return true;
}

bool CauseTracker::must_wait(Time now, ReadPosition& position, const EventRef& batch) {
  if (!reader_.causal) return awaits_predecessor(now, position, batch);
  if (position.awaited && !is_met(now, *position.awaited)) return true;
  end_wait(now, position);
  wire::CausesReader causes{wire::causes_of(batch.bytes())};
  // Every cause is tested, so that the searches for unknown streams begin together.
  for (wire::Cause cause; causes.next(cause);) {
    if (cause.stream == position.tag || is_met(now, cause) || position.awaited) continue;
    position.awaited = cause;
    position.awaited_since = now;
    waiting_.insert(position.tag);
    reader_.wake(now + ReaderState::poll_interval);
  }
  return position.awaited.has_value();
}

void CauseTracker::end_wait(Time now, ReadPosition& position) {
  if (!std::exchange(position.awaited, std::nullopt)) return;
  waiting_.erase(position.tag);
  if (!position.has_hole()) return;
  position.missing_since = position.request_at = now;
  reader_.wake(now);
}

ReadPosition* CauseTracker::next_unblocked() {
  if (unblocked_.empty()) return nullptr;
  ReadPosition* position = positions_.find(unblocked_.back());
  unblocked_.pop_back();
  return position;
}

void CauseTracker::unblock_dependents(Time now, StreamTag stream) {
  for (auto at = waiting_.begin(); at != waiting_.end();) {
    ReadPosition& waiter = *positions_.find(*at++);
    if (waiter.awaited->stream != stream || !is_met(now, *waiter.awaited)) continue;
    unblocked_.push_back(waiter.tag);
    end_wait(now, waiter);
  }
}

bool CauseTracker::is_lost(Time now, const wire::Cause& cause) const {
  return reader_.lost_upto(now, cause.stream, {cause.seq, cause.seq}) >= cause.seq;
}

bool CauseTracker::is_met(Time now, const wire::Cause& cause) {
  if (BOATO_MUTANT(416)) return true;  // ignores causes
  if (const ReadPosition* position = positions_.find(cause.stream)) {
    unknown_.erase(cause.stream);
    return position->done >= positions_.clamp(*position, cause.seq) ||
           skipped_.contains({cause.stream, cause.seq});
  }
  if (reader_.is_bounded) return true;  // The subscription has had all other streams.
  if (!reader_.causal)
    return reader_.is_listed;  // The predecessor has expired, or a restore has left it behind.
  if (unknown_.size() >= reader_.config.streams_max && !unknown_.contains(cause.stream)) {
    has_unreported_loss_ = true;
    return true;
  }
  // No replica has listed the stream, but its first event may still be on its way.
  UnknownStream& stream = unknown_.try_emplace(cause.stream).first->second;
  // One gap covers the history. The cause of a live event may be newer than the last verdict.
  if (cause.seq <= stream.lost || (stream.lost > Seq{} && !reader_.is_live)) return true;
  stream.awaited_since = std::min(stream.awaited_since, now);
  if (now - stream.awaited_since < reader_.config.unsure_after || !is_lost(now, cause)) return false;
  stream = {never, cause.seq};
  has_unreported_loss_ = true;
  return true;
}

// Whether a cause beyond the delivered events of this stream was skipped.
bool CauseTracker::has_skipped_cause(const ReadPosition& position) const {
  const auto at = skipped_.upper_bound({position.tag, position.done});
  return at != skipped_.end() && at->first == position.tag;
}

// No peer has the cause, or the cause depends on the waiting event.
bool CauseTracker::is_unsatisfiable(Time now, const ReadPosition& waiter) {
  const ReadPosition* source = positions_.find(waiter.awaited->stream);
  if (source && !source->awaited) {
    if (source->done < source->known || source->known >= waiter.awaited->seq) return false;
    const bool was_searched = has_skipped_cause(*source);
    if (!was_searched && now - waiter.awaited_since < reader_.config.unsure_after) return false;
    needs_ends_until_ = now + reader_.config.again_after;
    return (was_searched || reader_.has_searched(now, waiter.awaited_since)) && is_lost(now, *waiter.awaited);
  }
  for (std::size_t steps = 0; steps < positions_.all().size(); ++steps) {
    if (!source || !source->awaited || is_met(now, *source->awaited)) return false;
    if (source == &waiter) return true;
    source = positions_.find(source->awaited->stream);
  }
  return false;
}

void CauseTracker::skip_lost(Time now, Effects& fx) {
  if (waiting_.empty()) return;
  for (const auto& [key, waiter] : positions_.all()) {
    if (!waiter.awaited) continue;
    // A predecessor that was unknown is examined again once the replicas have listed it.
    const ReadPosition* earlier = reader_.causal ? nullptr : positions_.find(waiter.awaited->stream);
    const bool is_free = is_met(now, *waiter.awaited) ||
                         (earlier && (earlier->wanted < waiter.awaited->seq || earlier->key >= key));
    if (!is_free && !reader_.causal) continue;
    if (!is_free && !is_unsatisfiable(now, waiter)) continue;
    unblocked_.push_back(waiter.tag);
    if (is_free) continue;
    if (skipped_.size() >= reader_.config.streams_max) skipped_.clear();
    // The number may be forged, so the gap names only a period.
    const ReadPosition& source = *positions_.find(waiter.awaited->stream);
    if (!has_skipped_cause(source))
      UnknownLoss{LossCause::lost_cause, reader_.tag, source.key.incarnation.raw(), reader_.id,
                  source.key.publisher}
          .report(fx);
    skipped_.emplace(source.tag, waiter.awaited->seq);
    break;  // The other streams may have waited for this one.
  }
  reader_.wake(now + ReaderState::poll_interval);
}

bool CauseTracker::needs_stream_list(Time now) const {
  const auto is_overdue = [&](const auto& stream) {
    const Time since = stream.second.awaited_since;
    return since != never && now - since >= reader_.config.hole_wait && !positions_.find(stream.first);
  };
  return now < needs_ends_until_ || std::ranges::any_of(unknown_, is_overdue);
}

void CauseTracker::check_invariants() const {
  for (const auto& [key, position] : positions_.all())
    BOATO_CHECK(position.awaited.has_value() == waiting_.contains(position.tag));
}

}  // namespace boato
