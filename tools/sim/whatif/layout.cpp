// SPDX-License-Identifier: Apache-2.0
#include "tools/sim/whatif/layout.hpp"

#include "tools/sim/runner/summary.hpp"

namespace boato::sim {

Layout::Layout(const Survey& survey, std::uint32_t scale, Assumptions& assumptions)
    : survey_{survey},
      rules_{survey},
      delays_{survey, assumptions},
      bottlenecks_{find_bottlenecks(survey, assumptions)},
      instances_(survey.peers.size()) {
  for (std::uint32_t copy = 0; copy < scale; ++copy)
    for (std::uint32_t peer = 0; peer < survey.peers.size(); ++peer)
      if (copy == 0 || !survey.peers[peer].is_down) add_machine(peer, copy);

  std::vector<std::string> gateways;
  for (std::uint32_t node = 0; node < survey.nodes; ++node)
    if (rules_.is_gateway(node)) gateways.push_back(survey.peers[node].name);
  if (scale > 1 && !gateways.empty())
    assumptions.push_back("the copies of a gateway are ordinary nodes of its site: " + first_names(gateways));
}

void Layout::add_machine(std::uint32_t peer, std::uint32_t copy) {
  const SurveyedPeer& surveyed = survey_.peers[peer];
  Machine machine{peer, copy, size(), surveyed.place};
  if (surveyed.kind == SurveyedPeer::Kind::leaf) machine.home = instances_[surveyed.place][copy];
  if ((copy > 0 || surveyed.is_down) && rules_.is_gateway(machine.place)) move_behind_gateway(machine);
  instances_[peer].push_back(size());
  machines_.push_back(machine);
}

// A second machine in the place of a gateway would be a second gateway.
void Layout::move_behind_gateway(Machine& machine) const {
  const std::uint32_t gateway = machine.place;
  for (std::uint32_t node = 0; node < survey_.nodes; ++node) {
    if (rules_.is_gateway(node) || !rules_.connects(gateway, node)) continue;
    const bool is_same_site = survey_.peers[node].site == survey_.peers[gateway].site;
    // A copy that stayed with a gateway without a listener would have no link.
    if (is_same_site || !survey_.peers[gateway].listens) machine.place = node;
    if (is_same_site) break;
  }
  machine.stays_at_place = machine.place == gateway;
}

std::string Layout::name(std::uint32_t machine) const {
  const std::uint32_t copy = machines_[machine].copy;
  return original(machine).name + (copy == 0 ? "" : "#" + std::to_string(copy + 1));
}

std::vector<std::string> Layout::names(std::span<const std::uint32_t> machines) const {
  std::vector<std::string> texts;
  for (const std::uint32_t machine : machines) texts.push_back(name(machine));
  return texts;
}

bool Layout::can_dial(std::uint32_t from, std::uint32_t to) const {
  const Machine &a = machines_[from], &b = machines_[to];
  if (!listens(to)) return false;
  return a.stays_at_place || b.stays_at_place ? a.place == b.place : rules_.connects(a.place, b.place);
}

Duration Layout::delay(std::uint32_t from, std::uint32_t to) const {
  const Machine &a = machines_[from], &b = machines_[to];
  return delays_.of_access(a.original) + delays_.between(a.place, b.place) + delays_.of_access(b.original);
}

// The copies of two sites share the cable between them. Each copy of a node has its own.
Lane Layout::lane(std::uint32_t from, std::uint32_t to) const {
  for (std::uint32_t index = 0; index < bottlenecks_.size(); ++index) {
    const Bottleneck& limit = bottlenecks_[index];
    if (!limit.covers(survey_, machines_[from].original, machines_[to].original)) continue;
    const std::uint32_t owner = limit.scope == Bottleneck::Scope::between_sites ? 0
                                : limit.scope == Bottleneck::Scope::out_of_node ? from
                                                                                : to;
    return {1 + index * size() + owner, static_cast<std::uint64_t>(limit.bytes_per_s)};
  }
  return {};
}

}  // namespace boato::sim
