// SPDX-License-Identifier: Apache-2.0
// The access rules of a peer, and what a command must know to interpret them. Any thread but the loop's.
#pragma once

#include <boato/access.hpp>

#include <span>

namespace boato {

struct AccessView {
  AccessState state;
  bool is_partial = false;  // The peer is a leaf, and holds only the rules that it needs.
  std::size_t rules_max = 0;
  WallTime erased_before{};  // A grant that has expired earlier may have been erased.
};

[[nodiscard]] AccessView access_view(const Peer& peer);
// Only the rules of these subjects, at a cost that does not depend on the others.
[[nodiscard]] AccessView access_view(const Peer& peer, std::span<const PeerId> subjects);

}  // namespace boato
