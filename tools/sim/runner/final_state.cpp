// SPDX-License-Identifier: Apache-2.0
#include "tools/sim/runner/final_state.hpp"

#include "overlay/core/inspect/topic_view.hpp"

#include <sstream>

namespace boato::sim {
namespace {

void describe_order(const Cluster& cluster, const OrderView& order, std::ostream& out) {
  out << ", heard " << order.number << ", due " << order.next << " " << order.waits_for;
  if (!order.log) return;
  const OrderVoterView& log = *order.log;
  out << ", voter of generation " << log.generation << " configuration " << log.configuration << " round "
      << log.round << " end " << log.end << " commit " << log.commit << " number " << log.number
      << " reachable " << log.reachable << " seated " << log.seated;
  if (log.forked) out << " forked";
  if (log.holder) out << " leader " << cluster.peers.index_of(*log.holder);
}

std::string describe(const Cluster& cluster, const TopicView& view) {
  std::ostringstream out;
  out << "state of " << view.name << (view.subscribed ? ": subscribed" : ": open")
      << (view.ready ? "" : ", not ready") << ", members " << view.members << ", held " << view.held_events
      << ", missing ranges " << view.missing_ranges;
  if (!view.replicas.empty()) out << ", replicas";
  for (const PeerId& replica : view.replicas) out << " " << cluster.peers.index_of(replica);
  if (view.keeps) out << ", stored " << view.kept_events;
  if (view.kept_behind > 0) out << ", behind " << view.kept_behind;
  if (view.has_lost_its_copy) out << ", lost";
  for (const PeerId& peer : view.awaited) out << ", awaits " << cluster.peers.index_of(peer);
  if (view.order) describe_order(cluster, *view.order, out);
  for (const WaitingView& held : view.waiting)
    out << ", " << cluster.peers.index_of(held.stream.publisher) << ":" << held.range.first.raw()
        << " waits for " << cluster.peers.index_of(held.of.publisher) << ":" << held.awaited.raw();
  return out.str();
}

}  // namespace

void trace_final_state(const Cluster& cluster) {
  if (!cluster.trace.logs()) return;
  for (const SimPeer& peer : cluster.peers) {
    if (!peer.up()) continue;
    const LinkInfo* parent = peer.core().links().parent();
    for (const TopicView& view : peer.core().topics())
      cluster.trace.log(
          peer.index(),
          describe(cluster, view) +
              (parent ? ", parent " + std::to_string(cluster.peers.index_of(parent->peer)) : ""));
  }
}

}  // namespace boato::sim
