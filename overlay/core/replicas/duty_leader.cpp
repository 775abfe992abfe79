// SPDX-License-Identifier: Apache-2.0
#include "overlay/core/replicas/duty_leader.hpp"

#include "overlay/sequencer/order_voter.hpp"
#include "overlay/wire/records.hpp"

#include <algorithm>

namespace boato {

namespace {

std::optional<Incarnation> reachable_process(const PeerContext& peer, const PeerId& replica) {
  if (replica == peer.self.id) return peer.self.incarnation;
  const LinkInfo* link = peer.links.find(replica);
  return link ? std::optional{link->incarnation} : std::nullopt;
}

// An idle topic holds no election. The voter in the next slot therefore stands in for a winner that has
// ended.
std::optional<PeerId> winner_or_deputy(const PeerContext& peer, const TopicState& topic) {
  const Seats* seats = topic.voter() ? topic.voter()->newest_configuration() : nullptr;
  if (!seats) return std::nullopt;
  const OrderEpoch epoch = topic.voter()->log().epoch();
  for (std::size_t step = 0; step < places_max; ++step) {
    const auto slot = static_cast<std::uint8_t>((epoch.voter + step) % places_max);
    const auto seat = std::ranges::find(seats->voters, slot, &Seat::place);
    if (seat == seats->voters.end() || !topic.replication->set.has(seat->peer)) continue;
    const auto process = reachable_process(peer, seat->peer);
    // In memory, a restarted voter gets its slot back when it has copied the log.
    const bool has_log = process && (topic.on_disk() || process == seat->life);
    if (step == 0 ? process == epoch.incarnation : has_log) return seat->peer;
  }
  return std::nullopt;
}

}  // namespace

// Release 0.3.0 expects the first reachable replica to act.
std::optional<PeerId> duty_leader(const PeerContext& peer, const TopicState& topic) {
  const std::span<const PeerId> replicas = topic.replication->set.voters();
  const auto is_older = [&](const PeerId& replica) {
    const LinkInfo* link = peer.links.find(replica);
    return link && (link->flags & wire::flag_endorses) == 0;
  };
  if (std::ranges::none_of(replicas, is_older))
    if (const auto elected = winner_or_deputy(peer, topic)) return elected;
  for (const PeerId& replica : replicas)
    if (reachable_process(peer, replica)) return replica;
  return std::nullopt;
}

}  // namespace boato
