// SPDX-License-Identifier: Apache-2.0
#include "tools/sim/oracles/happened_before.hpp"

#include <algorithm>

namespace boato::sim {

std::uint32_t HappenedBefore::place_of(std::uint32_t stream) {
  const auto [at, added] = places_.emplace(stream, static_cast<std::uint32_t>(places_.size()));
  if (added) clocks_.emplace_back();
  return at->second;
}

void HappenedBefore::join(Clock& clock, const Clock& other) {
  if (clock.size() < other.size()) clock.resize(other.size());
  for (std::size_t i = 0; i < other.size(); ++i) clock[i] = std::max(clock[i], other[i]);
}

void HappenedBefore::see(Clock& clock, std::uint32_t place, std::uint64_t seq) {
  if (clock.size() <= place) clock.resize(place + std::size_t{1});
  clock[place] = std::max(clock[place], static_cast<std::uint32_t>(seq));
}

void HappenedBefore::published(std::uint32_t peer, std::uint32_t stream) {
  const std::uint32_t place = place_of(stream);
  Clock& seen = seen_[peer];
  clocks_[place].push_back(seen);
  see(seen, place, clocks_[place].size());
}

void HappenedBefore::glimpsed(std::uint32_t peer, std::uint32_t stream, std::uint64_t seq) {
  const std::uint32_t place = place_of(stream);
  Clock& seen = seen_[peer];
  join(seen, clocks_[place][seq - 1]);
  see(seen, place, seq);
}

bool HappenedBefore::delivered(std::uint32_t peer, std::uint32_t session, std::uint32_t stream,
                               std::uint64_t seq) {
  const std::uint32_t place = place_of(stream);
  Clock& before = before_[session];
  const bool in_order = place >= before.size() || before[place] < seq;
  const Clock& clock = clocks_[place][seq - 1];
  join(before, clock);
  glimpsed(peer, stream, seq);
  return in_order;
}

}  // namespace boato::sim
