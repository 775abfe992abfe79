// SPDX-License-Identifier: Apache-2.0
// Counts the members of a roster that matter for the choice of a route.
#pragma once

#include "overlay/roster/member.hpp"
#include "overlay/wire/records.hpp"

#include <cstdint>

namespace boato {

struct Census {
  std::int32_t filtered = 0;  // Their entry has a predicate.
  std::int32_t at_sites = 0, polling = 0;
  std::int32_t leaves = 0, filtered_leaves = 0;  // The other counts omit them.

  std::int32_t older = 0;  // They lack wire::flag_routes.
  // Members with a pattern entry, and members of a release that has none. The latter include leaves.
  std::int32_t by_pattern = 0, before_patterns = 0;

  // `step` is 1 for a member that is added, and -1 for one that is removed.
  void count(const MemberRecord& member, int step, bool is_leaf) {
    by_pattern += (member.flags & wire::flag_by_pattern) != 0 ? step : 0;
    before_patterns += (member.flags & wire::flag_takes_patterns) == 0 ? step : 0;
    if (is_leaf) {
      leaves += step;
      filtered_leaves += member.interest == Interest::predicate ? step : 0;
      return;
    }
    filtered += member.interest == Interest::predicate ? step : 0;
    polling += (member.flags & wire::flag_polls) != 0 ? step : 0;
    at_sites += member.site != 0 ? step : 0;
    older += (member.flags & wire::flag_routes) == 0 ? step : 0;
  }
  bool operator==(const Census&) const = default;
};

}  // namespace boato
