// SPDX-License-Identifier: Apache-2.0
#include "tools/sim/whatif/bottlenecks.hpp"

#include "node/util/rounded_text.hpp"
#include "tools/sim/runner/summary.hpp"

#include <algorithm>
#include <string>

namespace boato::sim {
namespace {

using BottleneckScope = Bottleneck::Scope;

// Every frame is compared with each bottleneck.
constexpr std::size_t bottlenecks_max = 256;

// The rate of a relayed link is part of the rates of its carriers.
bool shows_capacity(const SurveyedLink& link) {
  return link.is_saturated && !link.is_relayed && link.sent_bytes_per_s >= 1;
}

// Of the scopes that fit the measured rates, it takes the one that explains the most saturated links.
Bottleneck explain(const Survey& survey, const SurveyedLink& saturated) {
  Bottleneck best;
  std::size_t most_explained = 0;
  for (const BottleneckScope scope : {BottleneckScope::between_sites, BottleneckScope::into_node,
                                      BottleneckScope::out_of_node, BottleneckScope::one_link}) {
    Bottleneck candidate{scope, saturated.from, saturated.to};
    double saturated_bytes_per_s = 0;
    std::size_t explained = 0;
    for (const SurveyedLink& link : survey.links) {
      if (link.is_relayed || !candidate.covers(survey, link.from, link.to)) continue;
      candidate.bytes_per_s += link.sent_bytes_per_s;
      saturated_bytes_per_s += shows_capacity(link) ? link.sent_bytes_per_s : 0;
      explained += shows_capacity(link) ? 1 : 0;
    }
    const bool fits = 2 * saturated_bytes_per_s > candidate.bytes_per_s || scope == BottleneckScope::one_link;
    if (!fits || explained <= most_explained) continue;
    best = candidate;
    most_explained = explained;
  }
  return best;
}

std::string bottleneck_text(const Survey& survey, const Bottleneck& limit) {
  const SurveyedPeer &from = survey.peers[limit.from], &to = survey.peers[limit.to];
  const auto site = [&](const SurveyedPeer& peer) {
    return peer.site == 0 ? "the nodes without a site" : "site " + survey.sites[peer.site];
  };
  const std::string rate = rate_text(limit.bytes_per_s);
  switch (limit.scope) {
    case BottleneckScope::between_sites: return rate + " from " + site(from) + " to " + site(to);
    case BottleneckScope::into_node: return rate + " into " + to.name;
    case BottleneckScope::out_of_node: return rate + " out of " + from.name;
    case BottleneckScope::one_link: break;
  }
  return rate + " from " + from.name + " to " + to.name;
}

}  // namespace

bool Bottleneck::covers(const Survey& survey, std::uint32_t sender, std::uint32_t receiver) const {
  const auto site = [&](std::uint32_t node) { return survey.peers[node].site; };
  switch (scope) {
    case Scope::between_sites:
      return site(from) != site(to) && site(sender) == site(from) && site(receiver) == site(to);
    case Scope::into_node: return receiver == to;
    case Scope::out_of_node: return sender == from;
    case Scope::one_link: break;
  }
  return sender == from && receiver == to;
}

std::vector<Bottleneck> find_bottlenecks(const Survey& survey, Assumptions& assumptions) {
  std::vector<Bottleneck> found;
  for (const SurveyedLink& link : survey.leaf_links)
    if (shows_capacity(link))
      found.push_back({BottleneckScope::into_node, link.from, link.to, link.sent_bytes_per_s});
  for (const SurveyedLink& link : survey.links) {
    const auto covers_link = [&](const Bottleneck& known) {
      return known.covers(survey, link.from, link.to);
    };
    if (shows_capacity(link) && found.size() <= bottlenecks_max && std::ranges::none_of(found, covers_link))
      found.push_back(explain(survey, link));
  }
  if (found.size() > bottlenecks_max) {
    found.resize(bottlenecks_max);
    assumptions.push_back("only the first " + counted(bottlenecks_max, "bottleneck") + " limit the traffic");
  }
  std::vector<std::string> texts;
  texts.reserve(found.size());
  for (const Bottleneck& limit : found) texts.push_back(bottleneck_text(survey, limit));
  if (!found.empty()) assumptions.push_back("saturated links show the capacity: " + first_names(texts));
  return found;
}

}  // namespace boato::sim
