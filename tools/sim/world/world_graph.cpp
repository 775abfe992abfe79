// SPDX-License-Identifier: Apache-2.0
#include "tools/sim/world/world_graph.hpp"

#include "overlay/base/text.hpp"
#include "overlay/core/inspect/peer_view.hpp"

#include <optional>
#include <utility>
#include <vector>

namespace boato::sim {
namespace {

static_assert(static_cast<int>(Way::repair) == static_cast<int>(wire::ViewWay::repair));

void add(boato::Graph& graph, std::uint32_t number, const PeerView& view) {
  const std::string id = to_text(view.peer);
  GraphPeer& peer = graph.peers[id];
  peer.answered = true;
  peer.name = "peer " + std::to_string(number);
  peer.topics = view.topics;
  peer.passive = view.passive;
  peer.way = static_cast<Way>(view.way);
  if (view.from != PeerId{}) peer.from = to_text(view.from);
  peer.hops = view.hops;
  for (const PeerView::Link& link : view.links) {
    const std::string other = to_text(link.peer);
    static_cast<void>(graph.peers[other]);
    graph.tell(id, other,
               {.active = (link.roles & wire::view_active) != 0,
                .mesh = (link.roles & wire::view_mesh) != 0,
                .finger = (link.roles & wire::view_finger) != 0,
                .relayed = (link.roles & wire::view_relayed) != 0,
                .rtt_us = link.rtt.count()});
  }
}

boato::Graph survey(World& world, const ViewQuestion& question) {
  boato::Graph graph;
  for (std::uint32_t i = 0; i < world.peers().size(); ++i)
    if (world.peer(i).up()) add(graph, i, world.peer(i).core().own_view(question));
  return graph;
}

std::optional<StreamHead> newest_of(World& world, std::uint32_t publisher, TopicTag topic) {
  std::vector<StreamHead> told;
  for (std::uint32_t i = 0; i < world.peers().size(); ++i) {
    if (!world.peer(i).up()) continue;
    for (const StreamHead& head :
         world.peer(i).core().own_view({topic, {world.peer(publisher).id(), {}}, {}}).streams)
      if (head.stream.publisher == world.peer(publisher).id()) told.push_back(head);
  }
  return settled_event(std::move(told));
}

}  // namespace

boato::Graph graph_of(World& world) { return survey(world, {}); }

boato::Graph graph_of(World& world, std::uint32_t topic) {
  for (std::uint32_t i = 0; i < world.peers().size(); ++i) {
    if (!world.peer(i).up() || !world.publishers().publishes(i) || !world.subscriptions().uses(i, topic))
      continue;
    const auto head = newest_of(world, i, world.topics()[topic].tag);
    if (!head) continue;
    boato::Graph graph = survey(world, {world.topics()[topic].tag, head->stream, head->newest});
    graph.event = {world.topics()[topic].name, to_text(world.peer(i).id()), head->stream.incarnation.raw(),
                   head->newest.raw()};
    return graph;
  }
  return graph_of(world);
}

}  // namespace boato::sim
