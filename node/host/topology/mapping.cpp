// SPDX-License-Identifier: Apache-2.0
// Asks the overlay for its map, and checks with it whether a node may stop.
#include "node/host/topology/mapping.hpp"

#include "node/host/api/quorum_check.hpp"
#include "node/host/inspect/dial_tests.hpp"
#include "node/host/topology/reach_graph.hpp"
#include "node/util/join_texts.hpp"

#include <thread>

namespace boato {
namespace {

constexpr int dial_rounds_max = 3;
constexpr Duration dials_polled_every = std::chrono::milliseconds{100};

// Returns when every dial has an outcome. One that has none in time counts as failed.
void run_dials(const Peer& peer, const ReachGraph::Dials& dials, Duration within, Duration age,
               ReachGraph& graph) {
  std::map<PeerId, report::Question> questions;
  for (const auto& [dialler, nodes] : dials)
    questions[dialler].dials = {nodes, static_cast<std::uint64_t>(age.count())};
  const auto deadline = std::chrono::steady_clock::now() + DialTests::dial_within + within;
  while (!questions.empty() && std::chrono::steady_clock::now() < deadline) {
    std::map<PeerId, report::Question> running;
    for (const auto& [dialler, node] : collect_reports(peer, questions, within).by_peer) {
      for (const PeerId& reached : node.dials.reached) graph.add_connection(dialler, reached);
      if (!node.dials.is_running) continue;
      running.insert(questions.extract(dialler));
      running.at(dialler).dials.age_us = UINT64_MAX;  // Only the outcome is asked for.
    }
    questions = std::move(running);
    if (graph.cut_nodes().empty() && graph.single_links().empty()) return;
    if (!questions.empty()) std::this_thread::sleep_for(dials_polled_every);
  }
}

// A saturated link can keep nodes from answering, also the one that is checked. The others' direct links
// still show which nodes the asker's side reaches without it.
std::vector<NamedPeer> without_other_connection(const OverlayMap& map, const PeerId& node) {
  const auto is_up = [](const SilentNode& silent) { return !silent.is_down; };
  if (std::ranges::none_of(map.silent, is_up)) return {};
  OverlayMap rest{map.peers};
  std::erase_if(rest.peers, [&](const MapPeer& peer) { return peer.id == node; });
  std::set<PeerId> linked = ReachGraph{rest}.largest_part();
  for (const MapPeer& peer : rest.peers)
    for (const MapLink& link :
         linked.contains(peer.id) ? std::span<const MapLink>{peer.links} : std::span<const MapLink>{})
      if (!link.relayed && !map.find(link.peer)) linked.insert(link.peer);
  std::vector<NamedPeer> unsure;
  for (const SilentNode& silent : map.silent)
    if (is_up(silent) && silent.id != node && !linked.contains(silent.id))
      unsure.push_back({silent.id, silent.name});
  for (const MapPeer& peer : rest.peers)
    if (peer.kind != MapPeer::Kind::guest && !linked.contains(peer.id))
      unsure.push_back({peer.id, peer.name});
  return unsure;
}

}  // namespace

void add_weak_points(const Peer& peer, Duration within, Duration age, OverlayMap& map) {
  ReachGraph graph{map};
  for (int round = 0; round < dial_rounds_max; ++round)
    run_dials(peer, graph.next_dials(), within, age, graph);
  map.cut_nodes = graph.cut_nodes();
  map.single_links = graph.single_links();
}

Result<OverlayMap> map_overlay(const Peer& peer, const MapOptions& options) {
  const RollCall roll = call_roll(peer, options.within);
  if (roll.views.empty()) return Error{Errc::closed, "the peer is closed"};
  const report::Question question{
      .leaves = true,
      .to_leaves = options.topics ? leaf_time(options.within) : report::LeafQuestion{},
      .links = true,
      .topic_loads = options.topics};
  const Reports reports = collect_reports(peer, roll.to_all(question), roll.within);
  OverlayMap map = assemble_map(roll, reports);
  if (options.topics) add_topic_loads(peer.topics(), reports, map);
  add_weak_points(peer, roll.within, Duration{0}, map);
  return map;
}

Result<StopCheck> check_stop(const Peer& peer, std::string_view node, Duration within) {
  auto quorums = check_quorums(peer, node, within);
  if (!quorums) return quorums.error();
  StopCheck check{std::move(quorums->topics), {}, {}};
  auto map = map_overlay(peer, {within, false});
  if (!map) return map.error();
  for (const CutNode& cut : map->cut_nodes)
    if (cut.node.id == quorums->node) check.cut_off = cut.cut_off;
  check.unsure = without_other_connection(*map, quorums->node);
  // The search for cut nodes has decided on the peers that answered, but it does not see the others.
  if (!check.cut_off.empty())
    std::erase_if(check.unsure, [&](const NamedPeer& other) { return map->find(other.id) != nullptr; });
  return check;
}

Result<std::vector<TopicAtRisk>> check_node(const Peer& peer, std::string_view node, Duration within) {
  auto check = check_stop(peer, node, within);
  if (!check) return check.error();
  if ((check->cut_off.empty() && check->unsure.empty()) || !check->topics.empty())
    return std::move(check->topics);
  const bool is_sure = check->unsure.empty();
  std::vector<NamedPeer> behind = std::move(check->cut_off);
  behind.insert(behind.end(), check->unsure.begin(), check->unsure.end());
  std::ranges::sort(behind, {}, &NamedPeer::name);
  return Error{Errc::unreachable, std::string{node} + " may not stop now: it " + (is_sure ? "is" : "may be") +
                                      " the only connection to " +
                                      join_texts(behind, ", ", &NamedPeer::name)};
}

}  // namespace boato
