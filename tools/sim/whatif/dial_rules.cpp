// SPDX-License-Identifier: Apache-2.0
#include "tools/sim/whatif/dial_rules.hpp"

#include <algorithm>
#include <functional>
#include <map>
#include <set>
#include <utility>

namespace boato::sim {
namespace {

// The links of one kind, direct or relayed, by node and by site.
class LinkEvidence {
 public:
  explicit LinkEvidence(const Survey& survey)
      : survey_{survey},
        neighbours_(survey.nodes),
        sites_of_node_(survey.nodes),
        sites_of_site_(survey.sites.size()) {}

  void add(std::uint32_t a, std::uint32_t b) {
    for (const auto& [from, to] : {std::pair{a, b}, std::pair{b, a}}) {
      neighbours_[from].insert(to);
      sites_of_node_[from].insert(survey_.peers[to].site);
      sites_of_site_[survey_.peers[from].site].insert(survey_.peers[to].site);
    }
  }
  [[nodiscard]] const std::set<std::uint32_t>& of(std::uint32_t node) const { return neighbours_[node]; }
  [[nodiscard]] bool leads_to(std::uint32_t node, std::uint32_t site) const {
    return sites_of_node_[node].contains(site);
  }
  [[nodiscard]] const std::set<std::uint32_t>& sites_from(std::uint32_t site) const {
    return sites_of_site_[site];
  }

 private:
  const Survey& survey_;
  std::vector<std::set<std::uint32_t>> neighbours_, sites_of_node_, sites_of_site_;
};

class PairJudge {
 public:
  explicit PairJudge(const Survey& survey) : survey_{survey}, direct_{survey}, relayed_{survey} {
    for (const SurveyedLink& link : survey.links)
      if (!link.is_relayed) direct_.add(link.from, link.to);
    for (const SurveyedLink& link : survey.links)
      if (link.is_relayed && !direct_.of(link.from).contains(link.to)) relayed_.add(link.from, link.to);
    for (std::uint32_t node = 0; node < survey.nodes; ++node) find_whole_sites(node);
  }

  [[nodiscard]] bool connects(std::uint32_t a, std::uint32_t b) const {
    if (a == b || direct_.of(a).contains(b)) return true;
    if (relayed_.of(a).contains(b)) return false;
    const std::uint32_t site_a = site_of(a), site_b = site_of(b);
    if (!relayed_.sites_from(site_a).contains(site_b))
      return site_a == site_b || direct_.sites_from(site_a).contains(site_b) ||
             (relayed_.sites_from(site_a).empty() && relayed_.sites_from(site_b).empty());
    if (reaches_whole_site(a, site_b) || reaches_whole_site(b, site_a)) return true;
    if (site_a != site_b) return has_only_direct_links(a, site_b) && has_only_direct_links(b, site_a);
    // All nodes behind NATs share the public nodes, so such a neighbour says nothing.
    const auto is_local_neighbour = [&](std::uint32_t node) {
      return direct_.of(b).contains(node) && !reaches_whole_site(node, site_a);
    };
    return std::ranges::any_of(direct_.of(a), is_local_neighbour) &&
           !overlap(direct_.of(a), relayed_.of(b)) && !overlap(relayed_.of(a), direct_.of(b));
  }

 private:
  [[nodiscard]] static bool overlap(const std::set<std::uint32_t>& one,
                                    const std::set<std::uint32_t>& other) {
    return std::ranges::any_of(one, [&](std::uint32_t node) { return other.contains(node); });
  }
  [[nodiscard]] std::uint32_t site_of(std::uint32_t node) const { return survey_.peers[node].site; }
  [[nodiscard]] bool has_only_direct_links(std::uint32_t node, std::uint32_t site) const {
    return direct_.leads_to(node, site) && !relayed_.leads_to(node, site);
  }
  [[nodiscard]] bool reaches_whole_site(std::uint32_t node, std::uint32_t site) const {
    return whole_sites_.contains({node, site});
  }
  // The node has direct links even to members of a site that need a relay for the node's neighbours. One such
  // link could be a tunnel between two gateways.
  void find_whole_sites(std::uint32_t node) {
    std::map<std::uint32_t, std::size_t> walled_in;  // by site
    for (const std::uint32_t other : direct_.of(node))
      if (relayed_.leads_to(other, site_of(node))) ++walled_in[site_of(other)];
    for (const auto& [site, count] : walled_in)
      if (count >= 2 && has_only_direct_links(node, site)) whole_sites_.emplace(node, site);
  }

  const Survey& survey_;
  LinkEvidence direct_, relayed_;
  std::set<std::pair<std::uint32_t, std::uint32_t>> whole_sites_;  // a node and a site
};

}  // namespace

DialRules::DialRules(const Survey& survey)
    : allowed_(survey.nodes, std::vector<bool>(survey.nodes)), is_gateway_(survey.nodes) {
  const PairJudge judge{survey};
  for (std::uint32_t a = 0; a < survey.nodes; ++a)
    for (std::uint32_t b = 0; b <= a; ++b) allowed_[a][b] = allowed_[b][a] = judge.connects(a, b);
  for (const SurveyedCut& cut : survey.cuts) apply(cut);
  for (const SurveyedLink& link : survey.links)
    if (!link.is_relayed) allowed_[link.from][link.to] = allowed_[link.to][link.from] = true;
  find_gateways();
}

void DialRules::apply(const SurveyedCut& cut) {
  std::vector<bool> is_behind(allowed_.size());
  for (const std::uint32_t node : cut.behind) is_behind[node] = true;
  for (std::uint32_t inner = 0; inner < allowed_.size(); ++inner)
    for (std::uint32_t outer = 0; is_behind[inner] && outer < allowed_.size(); ++outer) {
      const bool is_way_out = outer == cut.gateway && cut.entrance.value_or(inner) == inner;
      if (!is_behind[outer] && !is_way_out) allowed_[inner][outer] = allowed_[outer][inner] = false;
    }
}

// The articulation points of the graph, by Hopcroft and Tarjan's depth-first search.
void DialRules::find_gateways() {
  std::vector<std::uint32_t> depth(allowed_.size());
  // Returns the least depth that the node's subtree has an edge to.
  const std::function<std::uint32_t(std::uint32_t)> visit = [&](std::uint32_t node) {
    std::uint32_t least = depth[node], separated = 0;
    for (std::uint32_t next = 0; next < allowed_.size(); ++next) {
      if (!allowed_[node][next]) continue;
      std::uint32_t reached = depth[next];
      if (reached == 0) {
        depth[next] = depth[node] + 1;
        reached = visit(next);
        separated += reached >= depth[node] ? 1 : 0;
      }
      least = std::min(least, reached);
    }
    is_gateway_[node] = separated > (depth[node] == 1 ? 1U : 0U);
    return least;
  };
  for (std::uint32_t root = 0; root < allowed_.size(); ++root) {
    if (depth[root] != 0) continue;
    depth[root] = 1;
    visit(root);
  }
}

}  // namespace boato::sim
