// SPDX-License-Identifier: Apache-2.0
// Removes failed and expired members, and looks after their tombstones (Roster::gone). A member that was
// removed as failed may only be partitioned. It is therefore dialled now and then, and it receives the
// accusations when a link comes up. It returns by refuting them.
#pragma once

#include "overlay/roster/comparison_scheduler.hpp"
#include "overlay/roster/roster_context.hpp"

#include <algorithm>
#include <vector>

namespace boato {

class RosterReaper {
 public:
  RosterReaper(const RosterContext& ctx, Roster& roster, ComparisonScheduler& scheduler)
      : ctx_{ctx}, roster_{roster}, scheduler_{scheduler} {}

  // Failed members are removed together, because each removal moves the ring. A caller that marks members
  // calls remove_failed() before the machine returns.
  void mark_failed(const PeerId& member) { failed_.push_back(member); }
  void remove_failed(Time now, Effects& fx);

  void on_ready(Time now);
  void on_link_up(const LinkInfo& link, Effects& fx);
  void on_deadline(Time now, Effects& fx);
  [[nodiscard]] Time next_deadline() const { return std::min(probe_at_, expire_at_); }

  void check_invariants() const;

 private:
  void probe_tombstone(Time now, Effects& fx);
  void expire(Time now);

  const RosterContext& ctx_;
  Roster& roster_;
  ComparisonScheduler& scheduler_;
  std::vector<PeerId> failed_;
  Time probe_at_ = never;
  Time expire_at_ = never;
};

}  // namespace boato
