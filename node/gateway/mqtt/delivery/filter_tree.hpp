// SPDX-License-Identifier: Apache-2.0
// Finds the subscriptions that match a name.
#pragma once

#include "node/gateway/mqtt/protocol/names.hpp"

#include <map>
#include <memory>
#include <set>
#include <string>
#include <vector>

namespace boato::gateway::mqtt {

struct Route;

class FilterTree {
 public:
  void insert(std::string_view filter, const Route* route);
  void erase(std::string_view filter, const Route* route) { erase(root_, filter, route); }
  // Appends to `found`.
  void match(std::string_view name, std::vector<const Route*>& found) const {
    match(root_, name, !name.starts_with('$'), found);
  }
  [[nodiscard]] bool empty() const { return root_.children.empty(); }

 private:
  struct Node {
    std::map<std::string, std::unique_ptr<Node>, std::less<>> children;
    std::set<const Route*> routes;
  };
  static void erase(Node& node, Levels levels, const Route* route);
  static void match(const Node& node, Levels levels, bool wildcards, std::vector<const Route*>& found);

  Node root_;
};

}  // namespace boato::gateway::mqtt
