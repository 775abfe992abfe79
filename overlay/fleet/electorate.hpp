// SPDX-License-Identifier: Apache-2.0
// The storage nodes that decide about one name, and what a majority of them is.
//
// Only nodes with a data folder vote, unless there are none. A node without one returns from each crash as
// another node, and its former selves would soon be a majority of the voters.
//
// A node joins and is forgotten in two steps. Between them, a decision needs a majority both with the node
// and without it. The second step is taken only when a majority has stored the first, so the majorities of
// two peers always share a node.
#pragma once

#include "overlay/fleet/node_register.hpp"

#include <functional>
#include <string_view>
#include <vector>

namespace boato {

class Electorate {
 public:
  static constexpr std::size_t nodes_max = 9;
  using Test = std::function<bool(const PeerId&)>;
  enum class Subject : std::uint8_t {
    topic,
    node,  // Only admitted nodes decide.
  };

  enum class Rule : std::uint8_t {
    current,    // It is `all_nodes` while a voter runs release 0.4.0 or an earlier one.
    all_nodes,  // Nodes without a data folder vote too.
  };

  Electorate() = default;
  Electorate(const NodeRegister& nodes, Subject subject, std::string_view name, const Test& is_eligible,
             Rule rule = Rule::current);

  // More than half of the nodes agree, or exactly half with the oldest among them.
  [[nodiscard]] bool has_majority(const Test& agrees) const;
  [[nodiscard]] std::vector<PeerId> nodes() const;
  // Equal at peers that know the same nodes.
  [[nodiscard]] std::uint64_t hash() const;

 private:
  // Both lists begin with their oldest node.
  std::vector<PeerId> before_, after_;
};

}  // namespace boato
