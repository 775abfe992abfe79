// SPDX-License-Identifier: Apache-2.0
#include "tools/sim/whatif/loss.hpp"

#include "node/util/nearest.hpp"
#include "tools/sim/runner/summary.hpp"

namespace boato::sim {
namespace {

constexpr std::string_view node_prefix = "node:", site_prefix = "site:";
constexpr std::size_t id_prefix_least = 4, id_prefix_shown = 8;

template <class Test>
std::vector<std::uint32_t> machines_where(const Layout& layout, Test test) {
  std::vector<std::uint32_t> found;
  for (std::uint32_t machine = 0; machine < layout.size(); ++machine)
    if (test(machine)) found.push_back(machine);
  return found;
}

bool names_as(const std::string& given, std::string_view prefix, const std::string& name) {
  return given == name || given == std::string{prefix} + name;
}

Error unknown_name(const Layout& layout, const std::string& name) {
  std::vector<std::string> known{layout.survey().sites.begin() + 1, layout.survey().sites.end()};
  for (const SurveyedPeer& peer : layout.survey().peers) known.push_back(peer.name);
  return {Errc::bad_config,
          "--lose: the topology has no node or site '" + name + "'" + did_you_mean(name, known)};
}

}  // namespace

Result<std::vector<std::uint32_t>> machines_named(const Layout& layout, const std::string& name) {
  const Survey& survey = layout.survey();
  const auto at_site = machines_where(layout, [&](std::uint32_t machine) {
    const std::uint32_t site = layout.original(machine).site;
    return site != 0 && names_as(name, site_prefix, survey.sites[site]);
  });
  auto nodes = machines_where(
      layout, [&](std::uint32_t machine) { return names_as(name, node_prefix, layout.name(machine)); });
  if (nodes.empty() && at_site.empty() && name.size() >= id_prefix_least)
    nodes = machines_where(layout, [&](std::uint32_t machine) {
      return machine < survey.peers.size() && survey.peers[machine].id.starts_with(name);
    });

  if (nodes.empty() && at_site.empty()) return unknown_name(layout, name);
  if (nodes.empty()) return at_site;
  if (!at_site.empty())
    return Error{Errc::bad_config,
                 "--lose: '" + name + "' is both a node and a site: write node:" + name + " or site:" + name};
  if (nodes.size() == 1) return nodes;
  std::vector<std::string> ids;
  ids.reserve(nodes.size());
  for (const std::uint32_t node : nodes) ids.push_back(layout.original(node).id.substr(0, id_prefix_shown));
  return Error{Errc::bad_config, "--lose: '" + name + "' stands for " + counted(nodes.size(), "node") +
                                     ": give the start of an ID (" + first_names(ids) + ")"};
}

}  // namespace boato::sim
