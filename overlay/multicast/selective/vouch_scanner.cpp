// SPDX-License-Identifier: Apache-2.0
#include "overlay/multicast/selective/vouch_scanner.hpp"

#include "overlay/multicast/base/common.hpp"
#include "overlay/multicast/base/mutants.hpp"
#include "overlay/wire/causes.hpp"

#include <algorithm>
#include <utility>

namespace boato {
namespace {

// Appends the parts of `run` that are not in `held.runs`.
void append_not_held(const HaveEntry& held, SeqRange run, std::vector<SeqRange>& out) {
  for (const SeqRange& have : held.runs) {
    if (have.last < run.first) continue;
    if (have.first > run.last) break;
    if (have.first > run.first) out.push_back({run.first, seq_before(have.first)});
    run.first = next(have.last);
    if (run.first > run.last) return;
  }
  out.push_back(run);
}

bool holds_whole_run(const HaveEntry& held, SeqRange run) {
  return std::ranges::any_of(
      held.runs, [&](const SeqRange& have) { return have.first <= run.first && run.last <= have.last; });
}

}  // namespace

// Ends the answer before `seq`. The requester asks for the rest with its next VOUCH.
void VouchScanner::Scan::exclude_from(Seq seq) {
  findings.vouched_upto = std::min(findings.vouched_upto, seq_before(seq));
}

VouchScanner::Findings VouchScanner::scan(Time now, const Query& query, Effects& fx) {
  Scan state{now, query, context_.links.find(query.requester.id), query.from};
  state.findings.vouched_upto = query.vouch_limit;
  bool more = query.from < query.upto;
  for (std::size_t i = 0; query.store && more && i < query.store->batches.size(); ++i) {
    const auto batch = parse_in(context_, query.store->batches[i]);
    if (!batch || batch->last() <= state.position) continue;
    CachedBatch stored;
    stored.first = batch->first;
    stored.last = batch->last();
    stored.bytes = query.store->batches[i];
    stored.trust = Trust::verified;
    more = scan_batch(state, stored, fx);
  }
  if (more && state.position < query.upto)
    context_.cache.each(context_.slot, query.stream, {next(state.position), query.upto},
                        [&](const CachedBatch& cached) { return scan_batch(state, cached, fx); });
  signatures_.finish_slicing();
  exclude_unscanned(state);
  return std::move(state.findings);
}

bool VouchScanner::scan_batch(Scan& state, const CachedBatch& cached, Effects& fx) {
  const Query& query = state.query;
  const SeqRange run{std::max(cached.first, next(state.position)), std::min(cached.last, query.upto)};
  if (run.first > run.last) return true;  // Slices of one batch may overlap.
  if (run.first > next(state.position)) exclude_unscanned(state);
  // This batch adds nothing to send or to vouch for, so it does not count as work.
  if (run.first > state.findings.vouched_upto && holds_whole_run(query.held, run)) return true;

  const auto batch = signatures_.parse_verified(cached, fx);
  if (!batch || state.work > context_.config.vouch_events_max) {
    state.exclude_from(run.first);
    return false;
  }
  matches_.clear();
  const bool remembered =
      router_.append_matching_runs(ring_place(query.requester.id), *batch, query.own, matches_);
  const bool first_is_filtered =
      run.first == batch->first && (matches_.empty() || matches_[0].first > run.first);
  if (const Bytes causes =
          context_.causal && first_is_filtered ? wire::causes_of(cached.bytes.bytes()) : Bytes{};
      !causes.empty() && !state.findings.causes.add(run.first, causes)) {
    state.exclude_from(run.first);
    return false;
  }
  state.work += remembered ? 1 + batch->count / 16 : batch->count;
  state.position = run.last;
  for (const SeqRange& whole : matches_) {
    const SeqRange match{std::max(whole.first, run.first), std::min(whole.last, run.last)};
    if (match.first > match.last || add_match(state, cached, *batch, match)) continue;
    state.exclude_from(match.first);
    return false;
  }
  return true;
}

bool VouchScanner::add_match(Scan& state, const CachedBatch& cached, const wire::BatchView& batch,
                             SeqRange match) {
  auto& matching = state.findings.matching;
  const bool adjacent = !matching.empty() && next(matching.span().back().last) == match.first;
  if (!adjacent && matching.full()) return false;
  if (!collect_missing(state, cached, batch, match)) return false;
  if (match.last > state.findings.vouched_upto)
    state.exclude_from(match.first);  // The answer covers a run completely or not at all.
  else if (adjacent)
    matching[matching.size() - 1].last = match.last;
  else
    matching.push_back(match);
  return true;
}

bool VouchScanner::collect_missing(Scan& state, const CachedBatch& cached, const wire::BatchView& batch,
                                   SeqRange match) {
  if (!context_.reliable) return true;
  not_held_.clear();
  append_not_held(state.query.held, match, not_held_);
  if (!not_held_.empty() && !batch.divisible()) not_held_.assign(1, {batch.first, batch.last()});
  for (const SeqRange& events : not_held_) {
    if (in_flight(state, cached, events.first)) continue;
    EventRef slice = signatures_.slice(batch, cached.bytes, events);
    state.missing_bytes += slice.size();
    // The first slice may exceed the budget, or a large event would never be sent.
    if (state.missing_bytes > context_.config.vouch_bytes_max && !state.findings.missing.empty())
      return false;
    state.findings.missing.push_back(std::move(slice));
  }
  return true;
}

// Whether a copy of the event is probably still on its way, so that another one would be a duplicate.
bool VouchScanner::in_flight(const Scan& state, const CachedBatch& cached, Seq seq) const {
  const Query& query = state.query;
  // An event may wait for a link at several hops, but then no later event would have arrived before it.
  const bool overtaken = !query.held.runs.empty() && query.held.runs.span().back().last > seq;
  const Duration transit = overtaken ? context_.config.vouch_after : context_.config.vouch_every;
  if (query.own && query.filter_was_known && state.now - cached.at < transit) return true;
  if (!state.link) return false;
  // The queue may still hold the last answer. On a slow uplink, copies of it would crowd out everything else.
  if (state.link->backlog > state.link->repair_backlog + context_.config.vouch_bytes_max &&
      !ledger_.overtakes(state.link->id, context_.tag))
    return true;
  if (context_.links.is_sending(context_.tag, *state.link) && (!overtaken || state.link->backlog > 0))
    return true;
  const bool has_queue = state.link->backlog > state.link->repair_backlog;
  return ledger_.under_way(state.link->id, context_.tag, cached.bytes, seq, has_queue);
}

// An event that is not here might match the filter, so the answer must end before it. That holds for a
// publisher too, whose cache may keep older batches and evict newer ones.
void VouchScanner::exclude_unscanned(Scan& state) const {
  const bool may_have_holes = !state.query.own || context_.reliable;
  if (may_have_holes && !BOATO_MUTANT(mutant::vouches_for_missing_events))
    state.findings.vouched_upto = std::min(state.findings.vouched_upto, state.position);
}

}  // namespace boato
