// SPDX-License-Identifier: Apache-2.0
// Decides from accusations which members have failed. An accused member is a suspect. A suspect has failed
// when enough members accuse it, or when it does not refute in time.
//
// Suspicion and refutation come from SWIM (Das, Gupta, Motivala, DSN 2002). The use of several accusers comes
// from Lifeguard (Dadgar et al. 2017). Unlike in those, only the accused can refute, and accusations are
// signed, so a lying member counts as one accuser.
#pragma once

#include "overlay/roster/comparison_scheduler.hpp"
#include "overlay/roster/deferred_accusations.hpp"
#include "overlay/roster/roster_context.hpp"
#include "overlay/roster/roster_disseminator.hpp"
#include "overlay/roster/roster_reaper.hpp"

#include <algorithm>
#include <span>

namespace boato {

class SuspicionTracker {
 public:
  SuspicionTracker(const RosterContext& ctx, Roster& roster, DeferredAccusations& deferred,
                   RosterDisseminator& disseminator, ComparisonScheduler& scheduler, RosterReaper& reaper)
      : ctx_{ctx},
        roster_{roster},
        deferred_{deferred},
        disseminator_{disseminator},
        scheduler_{scheduler},
        reaper_{reaper} {}

  // Handles an accusation against another member. `from` is LinkId{} if it did not just arrive over a link.
  // The caller calls RosterReaper::remove_failed after its last accusation.
  void on_accusation(Time now, const AccusationRef& accusation, UpdateSource source, LinkId from,
                     Effects& fx);
  // Counts the accusations that a link to `member` has outweighed so far.
  void apply_deferred(Time now, const PeerId& member, Effects& fx);

  // The member is a suspect and has enough accusers.
  [[nodiscard]] bool confirmed(const PeerId& member) const;
  // The member is a suspect, and this peer is one of its accusers.
  [[nodiscard]] bool accused_by_self(const PeerId& member) const;
  // The accusation is refuted, or enough other members have made the same one.
  [[nodiscard]] bool redundant(const Accusation& accusation) const;

  void on_link_up(const PeerId& peer);
  void on_link_down(Time now, const PeerId& peer, CloseReason why, Effects& fx);
  void on_process_paused(Time now);
  void on_deadline(Time now, Effects& fx);
  [[nodiscard]] Time next_deadline() const { return std::min(check_at_, deferred_.next_deadline()); }

  void check_invariants() const;

 private:
  [[nodiscard]] bool enough_accusers(const Suspect& suspect) const;
  void defer(Time now, const AccusationRef& accusation, LinkId to_accused, LinkId from, Effects& fx);
  void suspect_member(Time now, const AccusationRef& accusation, UpdateSource source, Effects& fx);
  void expire_deferred(Time now, Effects& fx);
  void expire_suspects(Time now, Effects& fx);
  void begin_last_check(Time now, const Suspect& suspect, Effects& fx);
  void request_entries(std::span<const PeerId> suspects, Effects& fx);

  const RosterContext& ctx_;
  Roster& roster_;
  DeferredAccusations& deferred_;
  RosterDisseminator& disseminator_;
  ComparisonScheduler& scheduler_;
  RosterReaper& reaper_;
  Time check_at_ = never;  // The suspects' deadlines are checked at this time.
};

}  // namespace boato
