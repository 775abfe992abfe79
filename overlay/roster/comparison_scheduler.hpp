// SPDX-License-Identifier: Apache-2.0
// Decides when this peer compares its roster, and with whom. The reconciler (overlay/multicast/repair)
// compares all topics in rounds that may be minutes apart. This class adds comparisons whenever rosters are
// likely to differ.
#pragma once

#include "overlay/roster/roster_context.hpp"
#include "overlay/roster/roster_disseminator.hpp"
#include "overlay/roster/unknown_contacts.hpp"

#include <algorithm>
#include <cstdint>
#include <vector>

namespace boato {

class ComparisonScheduler {
 public:
  ComparisonScheduler(const RosterContext& ctx, const RosterDisseminator& disseminator)
      : ctx_{ctx}, disseminator_{disseminator}, unknown_{ctx} {}

  // Schedules a comparison after about `delay`, unless an earlier one is scheduled.
  void compare_within(Time now, Duration delay);
  // Decides whether a neighbour's differing digest is answered with a comparison.
  [[nodiscard]] bool accept_comparison(Time now, std::uint64_t their_members);

  void on_ready(Time now, bool welcomed);
  // Received updates have changed the roster and have added `new_members` to its size.
  void on_roster_changed(Time now, UpdateSource source, std::size_t new_members);
  // The directory lists `contact`, and the roster is ready.
  void on_contact(Time now, const RecordRef& contact, Effects& fx);
  void on_link_up(Time now, const LinkInfo& link, Effects& fx);
  void on_mesh_up(Time now, LinkId link, Effects& fx);
  void on_mesh_down(LinkId link) { std::erase(mesh_, link); }
  void on_deadline(Time now, Effects& fx);
  [[nodiscard]] Time next_deadline() const { return std::min(compare_at_, after_burst_at_); }

  void check_invariants() const;

 private:
  // No broadcast has changed the roster recently.
  [[nodiscard]] bool calm(Time now) const;
  [[nodiscard]] bool follows_failure(Time now) const;

  const RosterContext& ctx_;
  const RosterDisseminator& disseminator_;
  UnknownContacts unknown_;
  std::vector<LinkId> mesh_;
  Time compare_at_ = never;
  Time after_burst_at_ = never;  // One more comparison follows the end of a churn burst.
  Time last_broadcast_{};        // A broadcast last changed the roster at this time.
  Time last_accepted_{};         // A comparison was last accepted at this time while the roster was not calm.
};

}  // namespace boato
