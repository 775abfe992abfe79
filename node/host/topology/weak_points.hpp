// SPDX-License-Identifier: Apache-2.0
// Finds the vertices and edges whose loss splits a graph.
#pragma once

#include <cstddef>
#include <optional>
#include <vector>

namespace boato {

// The neighbours of each vertex. An edge is listed once at each of its ends.
using Adjacency = std::vector<std::vector<std::size_t>>;

struct WeakPoint {
  std::size_t vertex = 0;
  // Set if only the edge to this vertex is lost. It lies in the part that is cut off.
  std::optional<std::size_t> far{};
  // The pieces into which the component falls, the largest first. The others count as cut off.
  std::vector<std::vector<std::size_t>> parts{};
};

[[nodiscard]] std::vector<WeakPoint> find_weak_points(const Adjacency& graph);

}  // namespace boato
