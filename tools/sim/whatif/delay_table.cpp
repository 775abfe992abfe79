// SPDX-License-Identifier: Apache-2.0
#include "tools/sim/whatif/delay_table.hpp"

#include "tools/sim/runner/summary.hpp"

#include <algorithm>
#include <vector>

namespace boato::sim {
namespace {

constexpr Duration assumed_round_trip = std::chrono::milliseconds{1};

Duration median_delay(std::vector<Duration> delays, Duration otherwise) {
  std::ranges::sort(delays);
  return delays.empty() ? otherwise : delays[(delays.size() - 1) / 2];
}

}  // namespace

DelayTable::DelayTable(const Survey& survey, Assumptions& assumptions) : survey_{survey} {
  // Both ends report a link, so the end that sends little also has a round trip that includes the queue.
  std::map<Pair, bool> is_indirect;
  for (const SurveyedLink& link : survey.links)
    is_indirect[std::minmax(link.from, link.to)] |= link.is_relayed || link.is_saturated;

  std::map<Pair, std::vector<Duration>> clean, others;
  for (const SurveyedLink& link : survey.links) {
    if (link.round_trip == Duration{0}) continue;
    const Duration delay = (link.round_trip + Duration{1}) / 2;
    const Pair nodes = std::minmax(link.from, link.to);
    const Pair sites = std::minmax(survey.peers[link.from].site, survey.peers[link.to].site);
    (is_indirect[nodes] ? others : clean)[sites].push_back(delay);
    if (is_indirect[nodes]) continue;
    Duration& known = of_nodes_.try_emplace(nodes, delay).first->second;
    known = std::min(known, delay);
  }
  for (const auto& [sites, delays] : clean) of_sites_[sites] = median_delay(delays, {});
  for (const auto& [sites, delays] : others) of_sites_.try_emplace(sites, std::ranges::min(delays));

  std::vector<Duration> within, between;
  for (const auto& [sites, delay] : of_sites_)
    (sites.first == sites.second ? within : between).push_back(delay);
  within_sites_ = median_delay(within, assumed_round_trip / 2);
  between_sites_ = median_delay(between, within_sites_);
  if (of_sites_.empty())
    assumptions.push_back("the file has no round trips: each takes " + rounded_time(assumed_round_trip));
}

Duration DelayTable::of_access(std::uint32_t peer) const {
  if (survey_.peers[peer].kind != SurveyedPeer::Kind::leaf) return Duration{0};
  const SurveyedLink& link = survey_.leaf_links[peer - survey_.nodes];
  return link.is_saturated ? Duration{0}
                           : std::max(link.round_trip / 2 - between(link.from, link.from), Duration{0});
}

Duration DelayTable::between(std::uint32_t a, std::uint32_t b) const {
  if (const auto measured = of_nodes_.find(std::minmax(a, b)); measured != of_nodes_.end())
    return measured->second;
  const Pair sites = std::minmax(survey_.peers[a].site, survey_.peers[b].site);
  if (const auto median = of_sites_.find(sites); median != of_sites_.end()) return median->second;
  return sites.first == sites.second ? within_sites_ : between_sites_;
}

}  // namespace boato::sim
