// SPDX-License-Identifier: Apache-2.0
// Which of several members one event is for (anycast). Pure: knows what is said of each candidate, and
// nothing else.
#pragma once

#include <boato/types.hpp>

#include "overlay/base/rng.hpp"
#include "overlay/base/strong.hpp"

#include <optional>
#include <vector>

namespace boato {

struct TurnCandidate {
  PeerId id;
  std::optional<Duration> rtt;   // if there is a link
  std::optional<double> metres;  // if both say where they are
  std::optional<double> load;    // as its attribute says
  bool suspected = false;        // perhaps it is not there
  bool other_site = false;
};

// In the order in which they get their turn, wire::target_keys_max at most. random: each with the same
// chance. nearest: by round trip; those without a link come behind, by distance, then those of which nothing
// is known. least_loaded: the three with the lowest load in any order, so that all who know the same figures
// do not choose the same one; who says nothing counts as fully loaded. Members of other sites come
// behind those of the own site, and suspects come last.
[[nodiscard]] std::vector<PeerId> in_turn(std::vector<TurnCandidate> candidates, Pick pick, Rng& rng);

}  // namespace boato
