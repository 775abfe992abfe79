// SPDX-License-Identifier: Apache-2.0
#include "tools/topo/layout.hpp"

#include <algorithm>
#include <cmath>
#include <numbers>

namespace boato {
namespace {

using Spring = std::pair<std::size_t, std::size_t>;

constexpr std::size_t forced_peers_max = 2000, pairs_budget = 100'000'000, rounds_max = 300;

// No peer moves further than `limit`.
void relax(std::vector<Point>& places, const std::vector<Spring>& springs, double limit) {
  const auto count = static_cast<double>(places.size());
  const double ideal = 2 / std::sqrt(count),
               stiffness = count / static_cast<double>(springs.size() + places.size());
  std::vector<Point> forces(places.size());
  const auto push = [&](std::size_t a, std::size_t b, auto strength) {
    const double x = places[a].x - places[b].x, y = places[a].y - places[b].y;
    const double force = strength(std::max(x * x + y * y, 1e-9));
    forces[a] = {forces[a].x + x * force, forces[a].y + y * force};
    forces[b] = {forces[b].x - x * force, forces[b].y - y * force};
  };
  for (std::size_t a = 0; a < places.size(); ++a)
    for (std::size_t b = 0; b < a; ++b) push(a, b, [&](double squared) { return ideal * ideal / squared; });
  for (const auto& [a, b] : springs)
    push(a, b, [&](double squared) { return -stiffness * std::sqrt(squared) / ideal; });
  for (std::size_t i = 0; i < places.size(); ++i) {
    // Gravity keeps the parts of a split overlay in the picture.
    const double x = forces[i].x - 2 * places[i].x, y = forces[i].y - 2 * places[i].y;
    const double step = std::min(1.0, limit / std::max(std::sqrt(x * x + y * y), 1e-9));
    places[i] = {places[i].x + x * step, places[i].y + y * step};
  }
}

void fit(std::vector<Point>& places) {
  for (double Point::*axis : {&Point::x, &Point::y}) {
    const auto [low, high] = std::ranges::minmax(places, {}, axis);
    for (Point& place : places) place.*axis -= (low.*axis + high.*axis) / 2;
  }
  double reach = 1e-9;
  for (const Point& place : places) reach = std::max({reach, place.x, place.y});
  for (Point& place : places) place = {place.x / reach, place.y / reach};
}

}  // namespace

std::map<std::string, Point> lay_out(const Graph& graph) {
  if (graph.peers.empty()) return {};
  std::map<std::string, std::size_t> indexes;
  std::vector<Point> places;
  for (const auto& [id, peer] : graph.peers) {
    const double angle =
        2 * std::numbers::pi * static_cast<double>(places.size()) / static_cast<double>(graph.peers.size());
    indexes[id] = places.size();
    places.push_back({std::sin(angle), -std::cos(angle)});
  }
  std::vector<Spring> springs;
  springs.reserve(graph.links.size());
  for (const auto& [ends, link] : graph.links)
    springs.emplace_back(indexes.at(ends.first), indexes.at(ends.second));
  const std::size_t rounds = places.size() > forced_peers_max
                                 ? 0
                                 : std::min(rounds_max, 2 * pairs_budget / (places.size() * places.size()));
  for (std::size_t left = rounds; left > 0; --left)
    relax(places, springs, 0.2 * static_cast<double>(left) / static_cast<double>(rounds));
  fit(places);
  std::map<std::string, Point> by_id;
  for (const auto& [id, index] : indexes) by_id[id] = places[index];
  return by_id;
}

}  // namespace boato
