// SPDX-License-Identifier: Apache-2.0
#include "overlay/multicast/selective/picking.hpp"

#include "overlay/wire/target.hpp"

#include <algorithm>
#include <limits>
#include <tuple>

namespace boato {

std::vector<PeerId> in_turn(std::vector<TurnCandidate> candidates, Pick pick, Rng& rng) {
  constexpr double worst = std::numeric_limits<double>::infinity();
  const auto behind = [&](const TurnCandidate& c) {
    const double far = c.rtt ? static_cast<double>(c.rtt->count()) : c.metres.value_or(worst);
    return std::tuple{c.suspected, c.other_site, pick == Pick::nearest && !c.rtt,
                      pick == Pick::nearest        ? far
                      : pick == Pick::least_loaded ? c.load.value_or(worst)
                                                   : 0.0};
  };
  const std::size_t count = std::min(candidates.size(), wire::target_keys_max);
  rng.shuffle(std::span{candidates});
  std::ranges::partial_sort(candidates, candidates.begin() + static_cast<std::ptrdiff_t>(count), {}, behind);
  candidates.resize(count);
  const auto is_like_first = [&](const TurnCandidate& c) {
    return !c.suspected && c.other_site == candidates.front().other_site;
  };
  if (pick == Pick::least_loaded)
    rng.shuffle(std::span{candidates}.first(
        static_cast<std::size_t>(std::ranges::count_if(candidates, is_like_first))));
  std::vector<PeerId> keys;
  for (const TurnCandidate& c : candidates) keys.push_back(c.id);
  return keys;
}

}  // namespace boato
