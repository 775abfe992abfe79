// SPDX-License-Identifier: Apache-2.0
#include "overlay/effects/home_relays.hpp"

#include <algorithm>

namespace boato {

bool accepts_no_connections(const Self& self, const LinkTable& links) {
  if ((self.flags & wire::flag_circuits) == 0) return false;
  if ((self.flags & wire::flag_no_inbound) != 0) return true;
  if (links.size() == 0 || !began_relayed(links.all().back().id)) return false;
  const auto relayed = [](const LinkInfo& link) { return link.relays > 0 || link.punched; };
  return std::ranges::any_of(links.all(), relayed) &&
         std::ranges::none_of(links.all(), &LinkInfo::was_accepted_directly);
}

wire::RelayHints home_relays(const Self& self, const LinkTable& links) {
  wire::RelayHints homes;
  if (const LinkInfo* parent = links.parent()) {
    wire::RelayHint home{parent->peer, parent->addresses};
    // Nodes refuse a holder's entry that names an address, because it could make members dial any host.
    if (self.holds_ticket) home.addresses = {};
    homes.push_back(home);
  }
  if (self.is_leaf() || !accepts_no_connections(self, links)) return homes;
  for (const bool crowded : {false, true})
    for (const LinkInfo& link : links.all())
      if (leads_to_relay(link) && link.crowded == crowded && !homes.full())
        homes.push_back({link.peer, link.addresses});
  return homes;
}

}  // namespace boato
