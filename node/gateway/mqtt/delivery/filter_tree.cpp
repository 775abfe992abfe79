// SPDX-License-Identifier: Apache-2.0
#include "node/gateway/mqtt/delivery/filter_tree.hpp"

namespace boato::gateway::mqtt {

void FilterTree::insert(std::string_view filter, const Route* route) {
  Node* node = &root_;
  for (Levels levels = filter; levels;) {
    std::unique_ptr<Node>& child = node->children[std::string{take_level(levels)}];
    if (!child) child = std::make_unique<Node>();
    node = child.get();
  }
  node->routes.insert(route);
}

void FilterTree::erase(Node& node, Levels levels, const Route* route) {
  if (!levels) {
    node.routes.erase(route);
    return;
  }
  const auto at = node.children.find(take_level(levels));
  if (at == node.children.end()) return;
  erase(*at->second, levels, route);
  if (at->second->routes.empty() && at->second->children.empty()) node.children.erase(at);
}

void FilterTree::match(const Node& node, Levels levels, bool wildcards, std::vector<const Route*>& found) {
  const auto child = [&](std::string_view level) {
    const auto at = node.children.find(level);
    return at == node.children.end() ? nullptr : at->second.get();
  };
  if (const Node* rest = wildcards ? child("#") : nullptr)
    found.insert(found.end(), rest->routes.begin(), rest->routes.end());
  if (!levels) {
    found.insert(found.end(), node.routes.begin(), node.routes.end());
    return;
  }
  if (const Node* same = child(take_level(levels))) match(*same, levels, true, found);
  if (const Node* any = wildcards ? child("+") : nullptr) match(*any, levels, true, found);
}

}  // namespace boato::gateway::mqtt
