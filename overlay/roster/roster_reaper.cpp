// SPDX-License-Identifier: Apache-2.0
#include "overlay/roster/roster_reaper.hpp"

#include "overlay/roster/member_dial.hpp"
#include "overlay/roster/roster_frames.hpp"

#include <utility>

namespace boato {

void RosterReaper::remove_failed(Time now, Effects& fx) {
  if (failed_.empty()) return;
  std::vector<PeerId> members = std::exchange(failed_, {});
  std::ranges::sort(members);
  members.erase(std::unique(members.begin(), members.end()), members.end());
  roster_.remove(now, members);
  if (probe_at_ == never) probe_at_ = now + ctx_.rng.jitter(ctx_.config.ghost_every);
  // The failed members may have lost updates that they should have forwarded.
  if (!ctx_.large()) scheduler_.compare_within(now, ctx_.config.digest_after_news);
  fx.count(Counter::members_gone, members.size());
  for (const PeerId& member : members) ctx_.status.report(RosterChange::Kind::left, member);
}

void RosterReaper::on_ready(Time now) {
  expire_at_ = now + ctx_.rng.jitter(ctx_.config.expire_check);
  probe_at_ = now + ctx_.rng.jitter(ctx_.config.ghost_every);
}

// A later incarnation needs no evidence, because its entry is newer than the accused one.
void RosterReaper::on_link_up(const LinkInfo& link, Effects& fx) {
  const Gone* gone = roster_.find_gone(link.peer);
  if (!gone || gone->accusers.size() == 0 || link.incarnation > gone->last->incarnation) return;
  RemovalEvidence evidence{ctx_, link.id};
  evidence.add(*gone, fx);
  evidence.flush(fx);
}

void RosterReaper::on_deadline(Time now, Effects& fx) {
  if (now >= probe_at_) probe_tombstone(now, fx);
  if (now >= expire_at_) expire(now);
}

// About ghost_share members of the topic probe in each round, however large the roster is.
void RosterReaper::probe_tombstone(Time now, Effects& fx) {
  probe_at_ = never;
  const auto tombstones = roster_.gone();
  if (tombstones.empty()) return;
  probe_at_ = now + ctx_.rng.jitter(ctx_.config.ghost_every);
  const std::size_t probers = ctx_.config.ghost_share;
  if (roster_.size() > probers && ctx_.rng.below(roster_.size()) >= probers) return;
  const Gone& gone = tombstones[ctx_.rng.index(tombstones.size())];
  if (gone.accusers.size() == 0 || roster_.is_leaf(*gone.last)) return;
  // The first evidence or its refutation may have been lost with a replaced link.
  if (const LinkInfo* link = ctx_.links.find(gone.last->id)) return on_link_up(*link, fx);
  fx.dial(dial_member(*gone.last));
}

void RosterReaper::expire(Time now) {
  expire_at_ = now + ctx_.rng.jitter(ctx_.config.expire_check);
  roster_.forget_gone(now - ctx_.config.gone_forget);
  roster_.expire(now, now - ctx_.config.expire_after, ctx_.self.id, [&](const MemberRecord& member) {
    ctx_.status.report(RosterChange::Kind::left, member.id);
  });
}

void RosterReaper::check_invariants() const { BOATO_CHECK(failed_.empty()); }

}  // namespace boato
