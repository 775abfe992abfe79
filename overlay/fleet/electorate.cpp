// SPDX-License-Identifier: Apache-2.0
#include "overlay/fleet/electorate.hpp"

#include "overlay/base/identity_mutants.hpp"
#include "overlay/base/mix.hpp"
#include "overlay/fleet/mutants.hpp"

#include <algorithm>

namespace boato {
namespace {

std::vector<PeerId> highest_ranked(std::vector<const NodeEntry*> nodes, std::uint64_t key) {
  const auto count = static_cast<std::ptrdiff_t>(std::min(nodes.size(), Electorate::nodes_max));
  std::ranges::partial_sort(nodes, nodes.begin() + count, std::greater{},
                            [&](const NodeEntry* node) { return mix(key ^ ring_place(node->id)); });
  nodes.erase(nodes.begin() + count, nodes.end());
  std::ranges::sort(nodes, {}, [](const NodeEntry* node) {
    return std::tuple{node->seniority == 0, node->seniority, node->id};
  });
  std::vector<PeerId> ids;
  ids.reserve(nodes.size());
  for (const NodeEntry* node : nodes) ids.push_back(node->id);
  return ids;
}

void keep_nodes_with_folders(std::vector<const NodeEntry*>& nodes) {
  if (std::ranges::any_of(nodes, &NodeEntry::has_folder))
    std::erase_if(nodes, [](const NodeEntry* node) { return !node->has_folder(); });
}

bool is_majority_of(const std::vector<PeerId>& nodes, const Electorate::Test& agrees) {
  const auto twice = 2 * static_cast<std::size_t>(std::ranges::count_if(nodes, agrees));
  if (BOATO_MUTANT(mutant::any_node_is_a_majority) && twice > 0) return true;
  return nodes.empty() || twice > nodes.size() || (twice == nodes.size() && agrees(nodes.front()));
}

}  // namespace

Electorate::Electorate(const NodeRegister& nodes, Subject subject, std::string_view name,
                       const Test& is_eligible, Rule rule) {
  std::uint64_t key = 0;
  for (const char letter : name) key = mix(key + static_cast<unsigned char>(letter));
  std::vector<const NodeEntry*> before, after;
  for (const auto& [id, node] : nodes.all()) {
    if (!node.is_storage_node() || !is_eligible(id)) continue;
    if ((node.flags & wire::flag_ranks) == 0 && (node.has_folder() || node.up())) rule = Rule::all_nodes;
    if (node.seniority > 0) before.push_back(&node);
    if (subject == Subject::topic && node.remark.verdict != wire::NodeVerdict::forgetting)
      after.push_back(&node);
  }
  if (rule == Rule::current && !BOATO_MUTANT(mutant::every_node_votes)) {
    keep_nodes_with_folders(before);
    keep_nodes_with_folders(after);
  }
  before_ = highest_ranked(std::move(before), key);
  after_ = highest_ranked(std::move(after), key);
}

bool Electorate::has_majority(const Test& agrees) const {
  return is_majority_of(before_, agrees) && is_majority_of(after_, agrees);
}

std::vector<PeerId> Electorate::nodes() const {
  std::vector<PeerId> all = before_;
  for (const PeerId& id : after_)
    if (std::ranges::count(before_, id) == 0) all.push_back(id);
  return all;
}

std::uint64_t Electorate::hash() const {
  std::uint64_t hash = before_.size();
  for (const auto* list : {&before_, &after_})
    for (const PeerId& id : *list) hash = mix(hash ^ ring_place(id));
  return hash;
}

}  // namespace boato
