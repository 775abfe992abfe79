// SPDX-License-Identifier: Apache-2.0
// Accuses the members that this peer cannot reach. A member is unreachable when its link broke and a new dial
// failed. A failed member without any link is found by its neighbours on the ring, whose mesh dials it.
#pragma once

#include "overlay/roster/roster_context.hpp"
#include "overlay/roster/roster_disseminator.hpp"
#include "overlay/roster/roster_reaper.hpp"
#include "overlay/roster/suspicion_tracker.hpp"

#include <array>
#include <cstdint>
#include <vector>

namespace boato {

class MemberAccuser {
 public:
  MemberAccuser(const RosterContext& ctx, RosterDisseminator& disseminator, RosterReaper& reaper,
                SuspicionTracker& suspicions)
      : ctx_{ctx}, disseminator_{disseminator}, reaper_{reaper}, suspicions_{suspicions} {}

  void on_unreachable(Time now, const PeerId& peer, Effects& fx);
  void on_leaf_lost(Time now, const PeerId& leaf, Effects& fx);
  void on_dial_failed(Time now, const PeerId& peer, Effects& fx);
  void on_link_up(const PeerId& peer);
  void on_process_paused(Time now);
  void on_deadline(Time now, Effects& fx);
  [[nodiscard]] Time next_deadline() const;
  void clear() { pending_.clear(); }

  void check_invariants() const;

 private:
  struct Pending {
    PeerId accused;
    Time due{};
  };

  [[nodiscard]] bool mass_failure(Time now) const;
  void check_ring_neighbour(Time now, const PeerId& peer, Effects& fx);
  // Returns false if the accusation must wait for the rate limit.
  [[nodiscard]] bool resolve(Time now, const PeerId& accused, std::size_t limit, Effects& fx);
  void accuse(Time now, const MemberRecord& member, bool is_verdict, Effects& fx);

  const RosterContext& ctx_;
  RosterDisseminator& disseminator_;
  RosterReaper& reaper_;
  SuspicionTracker& suspicions_;
  std::vector<Pending> pending_;
  std::vector<Time> recent_;             // These are the times of the accusations in the rate limit's window.
  std::uint64_t version_ = 0;            // This is the version of the last signed accusation.
  std::array<PeerId, 2> failed_once_{};  // The last dial of these ring neighbours has failed.
};

}  // namespace boato
