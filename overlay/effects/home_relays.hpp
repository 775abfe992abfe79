// SPDX-License-Identifier: Apache-2.0
// The relays through which other peers can reach this one.
#pragma once

#include "overlay/effects/link_table.hpp"
#include "overlay/effects/self.hpp"
#include "overlay/wire/records.hpp"

namespace boato {

// Work that this link's peer does for others is likely to cross relays.
[[nodiscard]] inline bool needs_relays(const LinkInfo& link) { return link.relays > 0 || link.hidden; }

// The peer has no listener, or it has relayed links and no connection that another peer dialled.
[[nodiscard]] bool accepts_no_connections(const Self& self, const LinkTable& links);

// The relays that such a peer keeps links to and names in its roster entries: the oldest, crowded ones last.
[[nodiscard]] wire::RelayHints home_relays(const Self& self, const LinkTable& links);

}  // namespace boato
