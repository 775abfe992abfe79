// SPDX-License-Identifier: Apache-2.0
#include "overlay/roster/comparison_scheduler.hpp"

#include "overlay/roster/mutants.hpp"
#include "overlay/roster/roster_frames.hpp"

#include <utility>

namespace boato {
namespace {

void begin_routine_comparison(const RosterContext& ctx, LinkId link, Effects& fx) {
  const Roster& roster = ctx.roster;
  if (roster.census().by_pattern == 0 || !roster.gone().empty()) return send_roster_digest(ctx, link, fx);
  fx.send_within(ctx.config.cohort_digest_wait, link, Flow::control,
                 wire::RosterRanges{ctx.tag, roster.size(), roster.digest(), {}});
}

}  // namespace

void ComparisonScheduler::compare_within(Time now, Duration delay) {
  if (ctx_.links.is_congested()) delay = std::max(delay, ctx_.config.digest_every);
  compare_at_ = std::min(compare_at_, now + ctx_.rng.jitter(delay));
}

// Under churn, rosters differ by the updates that are in transit. Comparisons are then limited in rate. The
// limit is stricter in a burst if both rosters have about the same size.
bool ComparisonScheduler::accept_comparison(Time now, std::uint64_t their_members) {
  const bool is_congested = ctx_.links.is_congested();
  if (calm(now) && !is_congested) return true;
  const auto [fewer, more] = std::minmax<std::uint64_t>({their_members, ctx_.roster.size()});
  const bool strict = disseminator_.in_burst(now) && more - fewer < roster_few_entries;
  const Duration pause = strict || is_congested ? ctx_.config.digest_every : ctx_.config.digest_after_news;
  if (last_accepted_ != Time{} && now - last_accepted_ < pause) return false;
  last_accepted_ = now;
  return true;
}

void ComparisonScheduler::on_ready(Time now, bool welcomed) {
  compare_at_ = now + ctx_.rng.jitter(welcomed ? ctx_.config.digest_after_news : ctx_.config.digest_every);
}

// A broadcast is not acknowledged, so this peer or a neighbour may have missed a part of it. One comparison
// finds that. The result of a comparison is passed on soon, by the next comparison. In a burst every
// comparison finds something, so the next one waits for the end of the burst, unless many members were new.
void ComparisonScheduler::on_roster_changed(Time now, UpdateSource source, std::size_t new_members) {
  const bool broadcast = source == UpdateSource::broadcast;
  if (broadcast) last_broadcast_ = now;
  if (!ctx_.status.ready() || (broadcast && BOATO_MUTANT(mutant::change_triggers_no_comparison))) return;
  const bool burst = disseminator_.in_burst(now);
  if (burst) after_burst_at_ = disseminator_.burst_end() + ctx_.rng.jitter(ctx_.config.digest_after_news);
  const bool soon = !broadcast && (!burst || new_members > roster_few_entries / 8);
  compare_within(now, soon ? ctx_.config.digest_after_news : ctx_.config.digest_after_spread);
}

void ComparisonScheduler::on_contact(Time now, const RecordRef& contact, Effects& fx) {
  if (!unknown_.add(now, contact)) return;
  compare_within(now, ctx_.config.digest_every);
  unknown_.probe(now, fx);
}

void ComparisonScheduler::on_link_up(Time now, const LinkInfo& link, Effects& fx) {
  if (!ctx_.status.ready() || !unknown_.resume(now, link.peer)) return;
  send_roster_digest(ctx_, link.id, fx);
  if (compare_at_ == never) compare_within(now, ctx_.config.digest_every);
}

// New mesh neighbours compare their rosters. The one with the smaller key begins. Under churn it waits,
// because most of the differences are updates in transit.
void ComparisonScheduler::on_mesh_up(Time now, LinkId link, Effects& fx) {
  if (mesh_.size() >= ctx_.config.mesh_max || std::ranges::find(mesh_, link) != mesh_.end()) return;
  mesh_.push_back(link);
  const LinkInfo* info = ctx_.links.find(link);
  if (!ctx_.status.ready() || !info || info->peer < ctx_.self.id) return;
  if (calm(now))
    begin_routine_comparison(ctx_, link, fx);
  else
    compare_within(now + ctx_.config.calm_after, ctx_.config.digest_after_news);
}

// The timer repeats only while a contact is unknown or a failure is recent.
void ComparisonScheduler::on_deadline(Time now, Effects& fx) {
  if (now >= after_burst_at_) compare_at_ = std::exchange(after_burst_at_, never);
  if (now < compare_at_) return;
  compare_at_ = unknown_.has_probes(now) ? now + ctx_.rng.jitter(ctx_.config.digest_every) : never;
  if (follows_failure(now) && !ctx_.links.is_congested())
    compare_at_ = now + ctx_.rng.jitter(ctx_.config.digest_after_news);
  const LinkId link = mesh_.empty() ? ctx_.random_member_link() : mesh_[ctx_.rng.index(mesh_.size())];
  if (link != LinkId{} && ctx_.links.find(link)) begin_routine_comparison(ctx_, link, fx);
  unknown_.probe(now, fx);
}

bool ComparisonScheduler::calm(Time now) const {
  return last_broadcast_ == Time{} || now - last_broadcast_ >= ctx_.config.calm_after;
}

// A failed relay has lost the updates that were sent through it, perhaps those about its own failure. Members
// of a small roster therefore keep comparing for a few rounds.
bool ComparisonScheduler::follows_failure(Time now) const {
  constexpr int rounds = 4;
  return !ctx_.large() && std::ranges::any_of(ctx_.roster.gone(), [&](const Gone& gone) {
    return gone.accusers.size() > 0 && now < gone.since + rounds * ctx_.config.digest_after_news;
  });
}

void ComparisonScheduler::check_invariants() const {
  BOATO_CHECK(mesh_.size() <= ctx_.config.mesh_max);
  unknown_.check_invariants();
}

}  // namespace boato
