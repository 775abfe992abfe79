// SPDX-License-Identifier: Apache-2.0
#include "overlay/order/causal.hpp"

#include "overlay/base/mutant.hpp"

#include <algorithm>
#include <utility>

namespace boato {

// --- what comes

bool CausalOrder::on_batch(Time now, const Arrival& arrival, std::span<const SeqRange> fresh, Effects& fx) {
  meet(arrival.stream, fx);
  await(now, arrival.stream, arrival.batch->first, wire::causes_of(arrival.bytes->bytes()), fx);
  const bool all = fifo_.on_batch(now, arrival, fresh, fx);
  moved(arrival.stream, fx);
  return all;
}

void CausalOrder::on_gap(StreamIndex stream, const StreamKey& key, SeqRange range, GapReason reason,
                         Effects& fx) {
  meet(stream, fx);
  if (reliable_ && reason != GapReason::not_for_you && !BOATO_MUTANT(455))
    return add_loss(stream, key, range, reason, fx);
  fifo_.on_gap(stream, key, range, reason, fx);
  if (!BOATO_MUTANT(455)) moved(stream, fx);  // 455: who waits for a lost event waits on
}

void CausalOrder::add_loss(StreamIndex stream, const StreamKey& key, SeqRange range,
                           std::optional<GapReason> reason, Effects& fx) {
  losses_.push_back({stream, key, range, reason});
  settle(fx);
}

void CausalOrder::owe(StreamIndex stream, Seq upto, Effects& fx) {
  meet(stream, fx);
  if (fifo_.next_of(stream) <= upto) owed_.push_back({stream, upto});
}

void CausalOrder::on_filtered(Time now, StreamIndex stream, Seq event, Bytes causes, Effects& fx) {
  meet(stream, fx);
  await(now, stream, event, causes, fx);
}

// The causes of skipped events are unknown. A batch that waits for an early one may be a cause of a later
// one, so batches are released in the order of the skipped events that they wait for.
void CausalOrder::start_at(StreamIndex stream, Seq frontier, Effects& fx) {
  meet(stream, fx);
  // An owed event may be a cause of a skipped one, so the skipped events are passed like lost ones.
  if (!owed_.empty() && frontier >= fifo_.next_of(stream)) {
    fifo_.discard(stream, frontier);
    retire(stream, next(frontier), fx);
    return add_loss(stream, {}, {fifo_.next_of(stream), frontier}, std::nullopt, fx);
  }
  const StreamTag tag = way_of(stream).tag;
  const auto is_skipped = [&](const wire::Cause& cause) {
    return cause.stream == tag && cause.seq <= frontier;
  };
  std::vector<std::pair<Seq, WaitId>> released;
  for (WaitId id = 0; id < waits_.size(); ++id)
    for (const wire::Cause& cause : waits_[id].causes)
      if (is_skipped(cause)) released.emplace_back(cause.seq, id);
  std::ranges::sort(released);
  for (const auto& [seq, id] : released) {
    settle(fx);
    if (waits_[id].causes.empty()) continue;
    unlist(id);
    std::erase_if(waits_[id].causes, is_skipped);
    again_.push_back(id);
  }
  if (!released.empty()) settle(fx);
  fifo_.start_at(stream, frontier, fx);
  retire(stream, fx);
  moved(stream, fx);
}

void CausalOrder::on_refill(const Arrival& arrival, SeqRange range, Effects& fx) {
  fifo_.on_refill(arrival, range, fx);
  moved(arrival.stream, fx);
}

void CausalOrder::forget(StreamIndex stream) {
  fifo_.forget(stream);
  std::erase_if(losses_, [&](const Loss& loss) { return loss.stream == stream; });
  std::erase_if(owed_, [&](const Owed& owed) { return owed.stream == stream; });
  Way& way = way_of(stream);
  for (WaitId id : way.batches) {
    unlist(id);
    waits_[id].causes.clear();
    free_.push_back(id);
  }
  way.batches.clear();
  again_.insert(again_.end(), way.awaited.begin(), way.awaited.end());
  way.awaited.clear();
  way.met = false;
}

// --- streams

CausalOrder::Way& CausalOrder::way_of(StreamIndex stream) {
  const std::size_t all = std::max(std::size_t{stream.raw()} + 1, streams_->slots());
  if (ways_.size() < all) ways_.resize(all);  // at once, so that no reference ends within one call
  return ways_[stream.raw()];
}

// Before anything else is done with a stream.
void CausalOrder::meet(StreamIndex stream, Effects& fx) {
  Way& way = way_of(stream);
  if (std::exchange(way.met, true)) return;
  const Stream& known = (*streams_)[stream];
  way.tag = known.tag();
  const auto over = std::ranges::find(over_, way.tag, [](const Over& o) { return o.cause.stream; });
  if (over != over_.end()) {
    const Seq upto = over->cause.seq;
    const bool lost = over->lost;
    over_.erase(over);
    if (lost && known.named())
      fifo_.lose(stream, known.key(), upto, fx);
    else if (lost)
      fifo_.start_at(stream, upto, fx);
  }
  std::erase_if(strange_, [&](WaitId id) {
    if (waits_[id].causes.back().stream != way.tag) return false;
    again_.push_back(id);
    return true;
  });
}

void CausalOrder::had(std::span<const wire::Cause> causes) {
  for (const wire::Cause& cause : causes)
    if (!streams_->find(cause.stream)) remember({cause, false});
}

// One of each stream: the farthest.
void CausalOrder::remember(const Over& over) {
  const auto known =
      std::ranges::find(over_, over.cause.stream, [](const Over& o) { return o.cause.stream; });
  if (known != over_.end()) {
    if (known->cause.seq < over.cause.seq) *known = {over.cause, known->lost || over.lost};
    return;
  }
  if (over_.size() >= over_max) over_.erase(over_.begin());
  over_.push_back(over);
}

bool CausalOrder::had_turn(const wire::Cause& cause) const {
  if (BOATO_MUTANT(453)) return true;  // waits for nothing
  const auto is_forgone = [&] {
    return std::ranges::any_of(
        forgone_, [&](const wire::Cause& c) { return c.stream == cause.stream && c.seq == cause.seq; });
  };
  if (const auto stream = streams_->find(cause.stream))
    return fifo_.next_of(*stream) > cause.seq || is_forgone();
  if (is_forgone()) return true;
  if (const Tombstone* retired = streams_->retired().find(cause.stream);
      retired && retired->frontier >= cause.seq)
    return true;
  return std::ranges::any_of(
      over_, [&](const Over& o) { return o.cause.stream == cause.stream && o.cause.seq >= cause.seq; });
}

std::vector<CausalOrder::WaitId>& CausalOrder::list_of(const wire::Cause& cause) {
  const auto stream = streams_->find(cause.stream);
  return stream ? way_of(*stream).awaited : strange_;
}

// The cause's stream may have become known since the batch was listed, or may have been forgotten.
void CausalOrder::unlist(WaitId id) {
  if (std::erase(list_of(waits_[id].causes.back()), id) == 0) std::erase(strange_, id);
  std::erase(again_, id);
}

// --- waiting

// If the batch has causes that have not had their turn, its stream goes no further than it.
void CausalOrder::await(Time now, StreamIndex stream, Seq first, Bytes causes, Effects& fx) {
  if (causes.empty() || first < fifo_.next_of(stream)) return;
  const auto waits_for = [&](WaitId id) { return waits_[id].first == first; };
  if (std::ranges::any_of(way_of(stream).batches, waits_for)) return;
  if (free_.empty()) {
    free_.push_back(static_cast<WaitId>(waits_.size()));
    waits_.emplace_back();
  }
  const WaitId id = free_.back();
  Wait& wait = waits_[id];
  wire::CausesReader reader{causes};
  wire::Cause cause;
  const StreamTag own = way_of(stream).tag;
  while (reader.next(cause))
    if (cause.stream != own && !had_turn(cause)) wait.causes.push_back(cause);
  if (!look_for_cause(id)) return;
  free_.pop_back();
  wait.stream = stream;
  wait.first = first;
  wait.since = now;
  deadline_ = std::min(deadline_, now + (reliable_ ? config_.cause_wait : config_.gap_wait));
  std::vector<WaitId>& batches = way_of(stream).batches;
  batches.insert(std::ranges::upper_bound(batches, first, {}, [&](WaitId i) { return waits_[i].first; }), id);
  fifo_.set_limit(stream, waits_[batches.front()].first, fx);
}

// False: all causes have had their turn.
bool CausalOrder::look_for_cause(WaitId id) {
  std::vector<wire::Cause>& causes = waits_[id].causes;
  while (!causes.empty() && had_turn(causes.back())) {
    causes.pop_back();
    if (BOATO_MUTANT(454)) causes.clear();  // one cause is enough
  }
  if (causes.empty()) return false;
  list_of(causes.back()).push_back(id);
  return true;
}

// The batch stands in no list and waits for nothing any more.
void CausalOrder::end(WaitId id, Effects& fx) {
  const StreamIndex stream = waits_[id].stream;
  std::vector<WaitId>& batches = way_of(stream).batches;
  std::erase(batches, id);
  waits_[id].causes.clear();
  free_.push_back(id);
  const bool all = batches.empty() || BOATO_MUTANT(456);  // 456: lets out what waits behind as well
  fifo_.set_limit(stream, all ? FifoOrder::unlimited : waits_[batches.front()].first, fx);
  moved_.push_back(stream);
}

// Ends the waits of the stream's batches that begin below a number.
void CausalOrder::retire(StreamIndex stream, Seq below, Effects& fx) {
  for (;;) {
    const std::vector<WaitId>& batches = way_of(stream).batches;
    if (batches.empty() || waits_[batches.front()].first >= std::max(below, fifo_.next_of(stream))) return;
    const WaitId id = batches.front();
    unlist(id);
    end(id, fx);
  }
}

void CausalOrder::moved(StreamIndex stream, Effects& fx) {
  moved_.push_back(stream);
  settle(fx);
}

std::optional<StreamIndex> CausalOrder::blocker_of(StreamIndex stream) const {
  for (std::size_t steps = 0; steps <= waits_.size(); ++steps) {
    if (fifo_.next_of(stream) < fifo_.limit_of(stream)) return stream;
    const auto cause = streams_->find(waits_[ways_[stream.raw()].batches.front()].causes.back().stream);
    if (!cause) break;
    stream = *cause;
  }
  return std::nullopt;
}

// The causes of lost events are unknown, so any held event may be one of them. Only a loss that precedes the
// oldest held event is safe to pass.
std::vector<CausalOrder::Loss>::iterator CausalOrder::next_loss() {
  std::erase_if(owed_, [&](const Owed& owed) { return fifo_.next_of(owed.stream) > owed.upto; });
  if (std::ranges::none_of(losses_, [&](const Loss& loss) { return is_reached(loss); })) return losses_.end();
  const bool lacks_owed = std::ranges::any_of(
      owed_, [&](const Owed& owed) { return (*streams_)[owed.stream].frontier() < owed.upto; });
  const auto oldest = fifo_.oldest_held();
  const auto blocker = oldest ? blocker_of(*oldest) : std::nullopt;
  return std::ranges::find_if(losses_, [&](const Loss& loss) {
    if (!is_reached(loss)) return false;
    if (!loss.reason && owed_.empty()) return true;
    return (loss.reason || !lacks_owed) && (!oldest || loss.stream == blocker);
  });
}

// A stream passes a loss only when nothing else can be delivered, and only up to the next number that a batch
// waits for: that batch may be a cause of the rest.
bool CausalOrder::pass_loss(Effects& fx) {
  const auto loss = next_loss();
  if (loss == losses_.end()) return false;
  Loss step = *loss;
  for (const Wait& wait : waits_)
    for (const wire::Cause& cause : wait.causes)
      if (cause.stream == way_of(step.stream).tag && step.range.holds(cause.seq)) step.range.last = cause.seq;
  if (step.range.last == loss->range.last)
    losses_.erase(loss);
  else
    loss->range.first = next(step.range.last);
  if (step.reason)
    fifo_.on_gap(step.stream, step.key, step.range, *step.reason, fx);
  else
    fifo_.start_at(step.stream, step.range.last, fx);
  moved_.push_back(step.stream);
  return true;
}

void CausalOrder::settle(Effects& fx) {
  while (!moved_.empty() || !again_.empty() || pass_loss(fx)) {
    if (!again_.empty()) {
      const WaitId id = again_.back();
      again_.pop_back();
      if (!look_for_cause(id)) end(id, fx);
      continue;
    }
    const StreamIndex stream = moved_.back();
    moved_.pop_back();
    std::erase_if(way_of(stream).awaited, [&](WaitId id) {
      if (!had_turn(waits_[id].causes.back())) return false;
      again_.push_back(id);
      return true;
    });
  }
}

// --- giving up

void CausalOrder::forgo_lost(Time now, const std::function<bool(const wire::Cause&)>& is_lost, Effects& fx) {
  if (!reliable_ || now < deadline_) return;
  for (WaitId id = 0; id < waits_.size(); ++id) {
    if (waits_[id].causes.empty() || waits_[id].since + config_.cause_wait > now) continue;
    // All causes are searched at the same time, although the batch waits for one at a time.
    std::optional<wire::Cause> lost;
    for (const wire::Cause& cause : waits_[id].causes)
      lost = had_turn(cause) || is_lost(cause) ? std::optional{cause} : std::nullopt;
    if (!lost) continue;
    // The earlier events of the cause's stream are causes too.
    if (const auto of = streams_->find(lost->stream);
        of && fifo_.next_of(*of) <= std::min(lost->seq, (*streams_)[*of].highest()))
      continue;
    if (forgone_.size() >= over_max) forgone_.erase(forgone_.begin());
    forgone_.push_back(*lost);
    fx.count(Counter::causes_forgone);
    unlist(id);
    again_.push_back(id);
    settle(fx);
  }
}

void CausalOrder::on_deadline(Time now, Effects& fx) {
  fifo_.on_deadline(now, fx, [&](StreamIndex stream) { moved(stream, fx); });
  if (now < deadline_) return;
  settle(fx);
  const Duration patience = reliable_ ? config_.cause_wait : config_.gap_wait;
  for (WaitId id = 0; id < waits_.size(); ++id) {
    if (waits_[id].causes.empty() || waits_[id].since + patience > now) continue;
    if (reliable_ && !is_in_circle(id)) continue;
    unlist(id);
    if (reliable_) {
      fx.count(Counter::causes_forgone);
      waits_[id].causes.pop_back();
    } else {
      for (const wire::Cause& cause : std::vector<wire::Cause>{waits_[id].causes}) lose(cause, fx);
    }
    again_.push_back(id);
    settle(fx);
  }
  deadline_ = never;
  for (const Wait& wait : waits_) {
    if (wait.causes.empty()) continue;
    const Time due = wait.since + patience;
    deadline_ =
        std::min(deadline_, due > now ? due : now + std::min<Duration>(patience, std::chrono::seconds{1}));
  }
}

// Only the first waiting batch of a stream can be part of a circle.
bool CausalOrder::is_in_circle(WaitId id) const {
  WaitId at = id;
  for (std::size_t steps = 0; steps <= ways_.size(); ++steps) {
    const wire::Cause& cause = waits_[at].causes.back();
    const auto stream = streams_->find(cause.stream);
    if (!stream || stream->raw() >= ways_.size()) return false;
    const std::vector<WaitId>& batches = ways_[stream->raw()].batches;
    if (batches.empty() || waits_[batches.front()].first > cause.seq) return false;
    at = batches.front();
    if (at == id) return true;
  }
  return false;
}

void CausalOrder::lose(const wire::Cause& cause, Effects& fx) {
  if (had_turn(cause)) return;
  const auto stream = streams_->find(cause.stream);
  if (!stream) return remember({cause, true});
  meet(*stream, fx);
  const Stream& known = (*streams_)[*stream];
  if (known.named())
    fifo_.lose(*stream, known.key(), cause.seq, fx);
  else
    fifo_.start_at(*stream, cause.seq, fx);
  retire(*stream, fx);
  moved_.push_back(*stream);
}

// --- looking

HeldBack CausalOrder::held() const { return fifo_.held(); }

void CausalOrder::explain(std::vector<Waiting>& out, std::optional<StreamIndex> only) const {
  fifo_.explain(out, only);
  for (Waiting& waiting : out) {
    if (waiting.what != WaitsFor::cause || waiting.stream.raw() >= ways_.size()) continue;
    const Way& way = ways_[waiting.stream.raw()];
    if (way.batches.empty()) continue;
    const wire::Cause& cause = waits_[way.batches.front()].causes.back();
    waiting.of = cause.stream;
    waiting.awaited = cause.seq;
  }
}

void CausalOrder::check_invariants() const {
  fifo_.check_invariants();
  BOATO_CHECK(moved_.empty());
  std::size_t waiting = 0, listed = strange_.size() + again_.size();
  for (std::size_t i = 0; i < ways_.size(); ++i) {
    const Way& way = ways_[i];
    waiting += way.batches.size();
    listed += way.awaited.size();
    const StreamIndex stream{static_cast<std::uint32_t>(i)};
    BOATO_CHECK(std::ranges::is_sorted(way.batches, {}, [&](WaitId id) { return waits_[id].first; }));
    BOATO_CHECK(BOATO_MUTANT(456) ||
                fifo_.limit_of(stream) ==
                    (way.batches.empty() ? FifoOrder::unlimited : waits_[way.batches.front()].first));
  }
  BOATO_CHECK(waiting == listed && waiting + free_.size() == waits_.size());
}

}  // namespace boato
