// SPDX-License-Identifier: Apache-2.0
// Faults that can be planted in the rules of the node register (overlay/base/mutant.hpp).
#pragma once

#include "overlay/base/mutant.hpp"

namespace boato::mutant {

inline constexpr int any_node_is_a_majority = 1901;
inline constexpr int removal_ignores_replicas = 1902;

}  // namespace boato::mutant
