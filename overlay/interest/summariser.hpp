// SPDX-License-Identifier: Apache-2.0
// Builds the FilterSummary of many predicates.
#pragma once

#include "overlay/interest/filter_summary.hpp"

#include <span>
#include <string>

namespace boato {

// The error says which limit the predicates exceed.
[[nodiscard]] Result<FilterSummary, std::string> summarise(std::span<const Predicate* const> predicates);

}  // namespace boato
