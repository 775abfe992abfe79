// SPDX-License-Identifier: Apache-2.0
// Numbers of the mutants in the classes of Membership (see overlay/base/mutant.hpp). Each name states the
// fault.
#pragma once

#include "overlay/base/mutant.hpp"

namespace boato::mutant {

inline constexpr int active_view_has_no_cap = 100;
inline constexpr int poorly_connected_neighbour_evicted = 101;
inline constexpr int splice_cuts_edge_early = 102;
inline constexpr int partitions_never_probed = 103;
inline constexpr int unrequested_accept_counts = 104;
inline constexpr int peer_declared_dead_accuses_others = 107;

}  // namespace boato::mutant
