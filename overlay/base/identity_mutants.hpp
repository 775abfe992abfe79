// SPDX-License-Identifier: Apache-2.0
// Faults that can be planted in the rules of identity (mutant.hpp). Each restores a rule of release 0.4.0.
#pragma once

#include "overlay/base/mutant.hpp"

namespace boato::mutant {

inline constexpr int image_repeats_incarnation = 2001;
inline constexpr int remembered_declaration_wins = 2002;
inline constexpr int address_replaces_node = 2003;
inline constexpr int every_node_votes = 2004;
inline constexpr int remembered_address_admits_strangers = 2005;
inline constexpr int predecessor_ignored = 2006;
inline constexpr int starts_stay_limited = 2007;

}  // namespace boato::mutant
