// SPDX-License-Identifier: Apache-2.0
// Applies the entries and accusations of one received frame. Entries come first, because an accusation counts
// only against a known entry. The class has no state and is constructed for each frame.
#pragma once

#include "overlay/roster/comparison_scheduler.hpp"
#include "overlay/roster/local_member.hpp"
#include "overlay/roster/refuter.hpp"
#include "overlay/roster/roster_context.hpp"
#include "overlay/roster/roster_disseminator.hpp"
#include "overlay/roster/roster_reaper.hpp"
#include "overlay/roster/suspicion_tracker.hpp"
#include "overlay/roster/update_batch.hpp"
#include "overlay/wire/roster_messages.hpp"

namespace boato {

class UpdateReceiver {
 public:
  UpdateReceiver(const RosterContext& ctx, Roster& roster, UpdateBatch& batch,
                 RosterDisseminator& disseminator, LocalMember& local, ComparisonScheduler& scheduler,
                 Refuter& refuter, RosterReaper& reaper, SuspicionTracker& suspicions)
      : ctx_{ctx},
        roster_{roster},
        batch_{batch},
        disseminator_{disseminator},
        local_{local},
        scheduler_{scheduler},
        refuter_{refuter},
        reaper_{reaper},
        suspicions_{suspicions} {}

  void on_broadcast(Time now, const LinkInfo& from, const wire::RosterSpread& m, const EventRef& body,
                    Effects& fx);
  // This peer is the sender's aggregator.
  void on_gather(Time now, const LinkInfo& from, Bytes body, Effects& fx);

  // These methods return false if the body was invalid and the link has been closed.
  [[nodiscard]] bool on_join(Time now, const LinkInfo& from, Bytes body, bool is_known_to_all, Effects& fx);
  [[nodiscard]] bool on_welcome(Time now, const LinkInfo& from, Bytes body, Effects& fx);
  [[nodiscard]] bool on_page(Time now, const LinkInfo& from, Bytes body, Effects& fx);
  // Ignores any accusations in the body.
  [[nodiscard]] bool on_entries(Time now, const LinkInfo& from, Bytes body, Effects& fx);

 private:
  void merge_entries(Time now, UpdateSource source, LinkId from, Effects& fx);
  void apply_accusations(Time now, UpdateSource source, LinkId from, Effects& fx);
  void apply_accusation(Time now, const AccusationRef& accusation, UpdateSource source, LinkId from,
                        Effects& fx);

  const RosterContext& ctx_;
  Roster& roster_;
  UpdateBatch& batch_;
  RosterDisseminator& disseminator_;
  LocalMember& local_;
  ComparisonScheduler& scheduler_;
  Refuter& refuter_;
  RosterReaper& reaper_;
  SuspicionTracker& suspicions_;
};

}  // namespace boato
