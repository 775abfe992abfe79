// SPDX-License-Identifier: Apache-2.0
// Reconnects the components of a partitioned overlay. It contacts a seed and a lost peer in turn. It never
// stops, so both sides keep searching, however long the partition lasts.
#pragma once

#include "overlay/membership/join_protocol.hpp"

namespace boato {

class PartitionHealer {
 public:
  PartitionHealer(MembershipContext& context, const ActiveView& active, PassiveView& passive,
                  const SeedDialer& seeds, NeighbourFinder& finder, Splicer& splicer, JoinProtocol& join)
      : context_{context},
        active_{active},
        passive_{passive},
        seeds_{seeds},
        finder_{finder},
        splicer_{splicer},
        join_{join} {}

  void start(Time now);
  // The peer is dead or cannot be dialled. It may be on the other side of a partition.
  void on_peer_lost(Time now, const PeerId& peer);
  void on_discovered(Time now, const wire::PeerSample& sample, Effects& fx);
  // A new neighbour may belong to another component. Each end splices the other into one of its edges. Three
  // new edges then cross between the components, and only the degrees of the two ends change.
  void on_healed(Time now, const LinkInfo& link, Effects& fx);
  // The other end of a healed edge may still be splicing this peer in.
  [[nodiscard]] bool expects_splice(Time now) const {
    return healed_within(now, 2 * context_.config.splice_within);
  }
  void on_deadline(Time now, Effects& fx);
  [[nodiscard]] Time next_deadline() const { return next_probe_; }

 private:
  void probe(Time now, Effects& fx);
  [[nodiscard]] bool healed_within(Time now, Duration period) const { return now < last_healed_ + period; }

  MembershipContext& context_;
  const ActiveView& active_;
  PassiveView& passive_;
  const SeedDialer& seeds_;
  NeighbourFinder& finder_;
  Splicer& splicer_;
  JoinProtocol& join_;
  Time next_probe_ = never;
  Time frequent_until_ = Time::min();  // Probes are frequent after the start and after the loss of a peer.
  Time next_discovery_probe_{};
  Time last_healed_ = Time::min();
  bool seed_next_ = false;  // The next probe goes to a seed rather than to a lost peer.
};

}  // namespace boato
