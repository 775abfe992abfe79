// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "overlay/effects/link_table.hpp"

namespace boato {

// A loopback address may lead into a tunnel, so a slow transfer counts for more than the address.
[[nodiscard]] inline bool may_be_thin(const LinkInfo& link) {
  return link.other_host || !link.transfer.sent.empty() || link.transfer.is_receiving;
}

}  // namespace boato
