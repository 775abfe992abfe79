// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <boato/peer.hpp>

#include "node/util/json.hpp"

#include <optional>
#include <string>

namespace boato {

// The contract that a topic is declared with. A topic of a domain has that of its domain: what is said beside
// must be the same. `domain` is the contract of the domain that `said` names, if that is known.
[[nodiscard]] Result<Contract> contract_for(const std::string& topic, const Json& said,
                                            const std::optional<Contract>& domain);

}  // namespace boato
