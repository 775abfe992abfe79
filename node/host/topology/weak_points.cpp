// SPDX-License-Identifier: Apache-2.0
#include "node/host/topology/weak_points.hpp"

#include <algorithm>
#include <functional>
#include <map>
#include <utility>

namespace boato {
namespace {

// Hopcroft and Tarjan's depth-first search. A subtree is separated from the rest if none of its edges leads
// above its parent. Each subtree is one slice of the visiting order.
class SplitSearch {
 public:
  explicit SplitSearch(const Adjacency& graph) : graph_{graph}, marks_(graph.size()) {}

  void search(std::size_t root, std::vector<WeakPoint>& found) {
    if (marks_[root].is_visited) return;
    order_.clear();
    visit_component(root);
    std::map<std::size_t, std::vector<Slice>> separated;  // by the vertex that holds them
    for (const std::size_t vertex : order_) {
      const Mark& mark = marks_[vertex];
      if (vertex == root || mark.low < marks_[mark.parent].place) continue;
      separated[mark.parent].push_back({mark.place, mark.end});
      if (mark.low == marks_[mark.parent].place) continue;
      auto parts = split({{mark.place, mark.end}}, std::nullopt);
      const bool stays = std::ranges::count(parts.front(), vertex) > 0;
      found.push_back({stays ? vertex : mark.parent, stays ? mark.parent : vertex, std::move(parts)});
    }
    for (const auto& [vertex, slices] : separated)
      if (auto parts = split(slices, vertex); parts.size() > 1)
        found.push_back({vertex, std::nullopt, std::move(parts)});
  }

 private:
  struct Mark {
    bool is_visited = false;
    std::size_t parent = 0, next_edge = 0;
    std::size_t place = 0, end = 0;  // of its subtree in the visiting order
    std::size_t low = 0;             // the earliest place that an edge of the subtree leads to
  };
  struct Slice {
    std::size_t begin = 0, end = 0;
  };

  void enter(std::size_t vertex, std::size_t parent) {
    marks_[vertex] = {true, parent, 0, order_.size(), 0, order_.size()};
    order_.push_back(vertex);
  }

  void visit_component(std::size_t root) {
    enter(root, root);
    for (std::size_t at = root;;) {
      Mark& mark = marks_[at];
      if (mark.next_edge < graph_[at].size()) {
        const std::size_t next = graph_[at][mark.next_edge++];
        if (!marks_[next].is_visited)
          enter(next, std::exchange(at, next));
        else if (next != mark.parent)
          mark.low = std::min(mark.low, marks_[next].place);
        continue;
      }
      mark.end = order_.size();
      if (at == root) return;
      at = mark.parent;
      marks_[at].low = std::min(marks_[at].low, mark.low);
    }
  }

  // The slices, which must rise, and the rest of the component.
  [[nodiscard]] std::vector<std::vector<std::size_t>> split(const std::vector<Slice>& slices,
                                                            std::optional<std::size_t> without) const {
    std::vector<std::vector<std::size_t>> parts(slices.size() + 1);
    std::size_t slice = 0;
    for (std::size_t place = 0; place < order_.size(); ++place) {
      if (slice < slices.size() && place >= slices[slice].end) ++slice;
      const bool is_inside = slice < slices.size() && place >= slices[slice].begin;
      if (order_[place] != without) parts[is_inside ? slice + 1 : 0].push_back(order_[place]);
    }
    if (parts.front().empty()) parts.erase(parts.begin());
    std::ranges::stable_sort(parts, std::greater{}, [](const auto& part) { return part.size(); });
    return parts;
  }

  const Adjacency& graph_;
  std::vector<Mark> marks_;
  std::vector<std::size_t> order_;
};

}  // namespace

std::vector<WeakPoint> find_weak_points(const Adjacency& graph) {
  std::vector<WeakPoint> found;
  SplitSearch search{graph};
  for (std::size_t vertex = 0; vertex < graph.size(); ++vertex) search.search(vertex, found);
  return found;
}

}  // namespace boato
