// SPDX-License-Identifier: Apache-2.0
#include "overlay/membership/link_budget.hpp"

#include <algorithm>
#include <utility>

namespace boato {

std::vector<LinkId> spare_links(Time now, const LinkBudgetConfig& config, std::vector<LinkUse>& uses) {
  // Events for a predicate come by links that have no role at either end.
  for (LinkUse& use : uses)
    use.theirs |= use.last_work != Time{} && now - use.last_work < config.young_theirs;
  std::ranges::sort(uses, {}, [](const LinkUse& u) { return std::pair{u.theirs, u.last_work}; });
  std::size_t too_many = uses.size() > config.soft_max ? uses.size() - config.soft_max : 0;
  std::vector<LinkId> spare;
  for (const LinkUse& use : uses) {
    if (use.ours) continue;
    const bool idle = !use.theirs && now - use.since > config.young && now - use.last_work > config.quiet;
    // With three times as many as it likes a peer is about to turn newcomers away.
    const Duration young =
        use.theirs && too_many <= 2 * config.soft_max ? config.young_theirs : config.young_crowded;
    if (!idle && (too_many == 0 || now - use.since <= young)) continue;
    spare.push_back(use.link);
    if (too_many > 0) --too_many;
  }
  return spare;
}

}  // namespace boato
