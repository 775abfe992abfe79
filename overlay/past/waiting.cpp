// SPDX-License-Identifier: Apache-2.0
// What a reader of a causal topic holds, because something that it comes after has not gone out here:
// CausalOrder (order/causal.hpp) of the past. Replicas have most events behind their causes, so that is
// little. What there is no room for is read again when its turn has come.
#include "overlay/base/mutant.hpp"
#include "overlay/past/reader.hpp"

namespace boato {
namespace {

constexpr Duration look_again = std::chrono::milliseconds{100};

}  // namespace

void PastReader::hold(const Track& t, Seq first, const EventRef& bytes, std::uint8_t hops) {
  if (!context_.causal || held_bytes_ + bytes.size() > buffer_bytes_max()) return;
  if (held_.try_emplace({t.tag, first}, Held{bytes, hops}).second) held_bytes_ += bytes.size();
}

// Whether the next batch of a stream comes after something that has not had its turn.
bool PastReader::waits(Time now, Track& t, const EventRef& bytes) {
  if (!context_.causal) return false;
  if (t.after && !had_turn(now, *t.after)) return true;
  end_wait(now, t);
  wire::CausesReader reader{wire::causes_of(bytes.bytes())};
  wire::Cause cause;
  while (reader.next(cause)) {
    if (cause.stream == t.tag || had_turn(now, cause) || t.after) continue;
    t.after = cause;
    t.waits_since = now;
    waiting_.insert(t.tag);
    wake(now + look_again);
  }
  return t.after.has_value();
}

bool PastReader::had_turn(Time now, const wire::Cause& cause) {
  if (BOATO_MUTANT(416)) return true;  // hands out what comes
  if (const auto known = names_.find(cause.stream); known != names_.end()) {
    const Track& t = *find(known->second);
    return t.done >= limited(t, cause.seq) || forgone_.contains({cause.stream, cause.seq});
  }
  if (bounded_) return true;  // the subscription has had all other streams
  // Replicas name what they keep, and what they have let go. Or it is so new that it is still on its way.
  if (strange_.size() >= context_.config.streams_max) return true;
  Time& since = strange_.try_emplace(cause.stream, now).first->second;
  if (since != never && now - since >= context_.config.unsure_after &&
      context_.lost_upto(now, cause.stream, {cause.seq, cause.seq}) >= cause.seq) {
    since = never;
    lacks_stream_ = true;
  }
  return since == never;
}

bool PastReader::has_forgone(const Track& t) const {
  const auto at = forgone_.upper_bound({t.tag, t.done});
  return at != forgone_.end() && at->first == t.tag;
}

// No peer has the cause, or it waits for this event itself.
bool PastReader::hopeless(Time now, const Track& t) {
  const Track* at = &t;
  for (std::size_t steps = 0; steps < tracks_.size(); ++steps) {
    const auto known = names_.find(at->after->stream);
    if (known == names_.end()) return false;
    const Track* cause = find(known->second);
    if (cause->after && had_turn(now, *cause->after)) return false;  // it is about to go on
    if (!cause->after) {
      const wire::Cause& awaited = *at->after;
      if (steps > 0 || cause->done < cause->known || cause->known >= awaited.seq) return false;
      const bool was_searched = has_forgone(*cause);
      if (!was_searched && now - t.waits_since < context_.config.unsure_after) return false;
      wants_ends_until_ = now + context_.config.again_after;
      return (was_searched || has_searched(now, t.waits_since)) &&
             context_.lost_upto(now, awaited.stream, {awaited.seq, awaited.seq}) >= awaited.seq;
    }
    if (cause == &t) return true;
    at = cause;
  }
  return false;
}

void PastReader::end_wait(Time now, Track& t) {
  if (!std::exchange(t.after, std::nullopt)) return;
  waiting_.erase(t.tag);
  if (t.want <= t.done) return;
  t.since = t.due = now;
  wake(now);
}

// Those whose wait ends by time alone.
void PastReader::look_after_waiting(Time now, Effects& fx) {
  if (waiting_.empty()) return;
  for (auto& [key, t] : tracks_) {
    if (!t.after) continue;
    const bool over = had_turn(now, *t.after);
    if (!over && !hopeless(now, t)) continue;
    moved_.push_back(t.tag);
    if (over) continue;
    if (forgone_.size() >= context_.config.streams_max) forgone_.clear();
    // The number may be forged, so the gap names only a period.
    const StreamKey& publisher = names_.at(t.after->stream);
    if (!has_forgone(*find(publisher)))
      fx.tell({TopicNotice::Kind::absent,
               context_.tag,
               publisher.publisher,
               publisher.incarnation.raw(),
               {},
               id_});
    forgone_.emplace(t.after->stream, t.after->seq);
    break;  // others may have waited for this one
  }
  wake(now + look_again);
}

void PastReader::hand_out_held(Time now, Track& t, Effects& fx) {
  for (auto at = held_.lower_bound({t.tag, Seq{}});
       at != held_.end() && at->first.first == t.tag && at->first.second <= next(t.done);) {
    const Held held = at->second;
    const auto batch = wire::parse_batch(held.bytes.bytes(), wire::payload_bytes_limit);
    BOATO_CHECK(batch.has_value());  // it parsed when it came
    if (limited(t, batch->last()) > t.done) {
      if (waits(now, t, held.bytes)) return;
      take(now, t, *batch, held.bytes, held.hops, fx);
    }
    held_bytes_ -= held.bytes.size();
    at = held_.erase(at);
  }
  end_wait(now, t);
}

// Streams have gone on: what was held of them is next, and whoever waited for them.
void PastReader::follow_causes(Time now, Effects& fx) {
  while (room_ && !moved_.empty()) {
    const StreamTag moved = moved_.back();
    moved_.pop_back();
    hand_out_held(now, *find(names_.at(moved)), fx);
    for (auto at = waiting_.begin(); at != waiting_.end();) {
      Track& t = *find(names_.at(*at++));
      if (t.after->stream != moved || !had_turn(now, *t.after)) continue;
      moved_.push_back(t.tag);
      end_wait(now, t);
    }
  }
}

}  // namespace boato
