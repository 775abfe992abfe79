// SPDX-License-Identifier: Apache-2.0
// Places the peers of a graph in a picture.
#pragma once

#include "tools/topo/graph.hpp"

#include <map>
#include <string>

namespace boato {

struct Point {
  double x = 0, y = 0;
};

// By id, with both coordinates from -1 to 1. Links attract and peers repel each other (Fruchterman and
// Reingold). The same graph gives the same places. Above 2,000 peers they stay on a ring, in the order of
// their ids.
[[nodiscard]] std::map<std::string, Point> lay_out(const Graph& graph);

}  // namespace boato
