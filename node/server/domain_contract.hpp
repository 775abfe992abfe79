// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <boato/peer.hpp>

#include "node/util/json.hpp"

#include <string>

namespace boato {

// The contract that a topic is declared with. A topic of a domain has that of its domain: what is said beside
// must be the same.
[[nodiscard]] Result<Contract> contract_for(const Peer& peer, const std::string& topic, const Json& said);

}  // namespace boato
