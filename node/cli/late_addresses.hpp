// SPDX-License-Identifier: Apache-2.0
// Finds the listen addresses that this host does not have yet. DHCP or a VPN may assign them after a node
// starts.
#pragma once

#include "node/config/config.hpp"

#include <optional>
#include <string>

namespace boato {

// The first such IP address among all `listen` keys. Binding reports every other fault.
[[nodiscard]] std::optional<std::string> absent_listen_address(const Config& config);

}  // namespace boato
