// SPDX-License-Identifier: Apache-2.0
// Takes the second step of a change of the storage nodes, once a majority has stored the first
// (electorate.hpp). A node asks for its own admission. The oldest node that is up forgets those that are down
// and hold no replica.
#pragma once

#include "overlay/core/fleet/name_records.hpp"
#include "overlay/core/fleet/own_node.hpp"
#include "overlay/core/fleet/register_gossip.hpp"
#include "overlay/core/fleet/vote_round.hpp"
#include "overlay/core/replicas/replica_placer.hpp"

#include <optional>

namespace boato {

class RegisterChanges {
 public:
  RegisterChanges(PeerContext& peer, OwnNode& own, const RegisterGossip& gossip, const ReplicaPlacer& placer)
      : peer_{peer}, own_{own}, gossip_{gossip}, placer_{placer}, rng_{peer.rng.fork("changes")} {}

  // Continues the change that is open, or starts the admission.
  void advance(Time now);
  // Only this node's directory still holds up its admission.
  [[nodiscard]] bool awaits_directory() const { return change_ && change_->checks_directory; }
  // Also looks for a node to forget. Call it every second.
  void sweep(Time now);
  // True while the stop of this node would cost the storage nodes their majority, and a change can prevent
  // that.
  [[nodiscard]] bool delays_stop(Time now);
  void on(Time now, const LinkInfo& from, const wire::VoteReply& reply);

 private:
  struct Change {
    PeerId node;
    std::uint64_t entry = 0, electorate = 0;  // the hashes that the round is about
    VoteRound round{};
    bool checks_directory = false;
  };

  [[nodiscard]] bool is_wanted(const NodeEntry& node) const;
  // True when the check has ended, or none is needed.
  [[nodiscard]] bool advance_directory_check(Time now);
  [[nodiscard]] bool has_majority_without_self(Time now) const;
  [[nodiscard]] bool is_oldest_up(Time now) const;
  [[nodiscard]] Duration grace_of(const NodeEntry& node, bool is_majority_thin) const;
  void forget_one(Time now);

  PeerContext& peer_;
  OwnNode& own_;
  const RegisterGossip& gossip_;
  const ReplicaPlacer& placer_;
  Rng rng_;
  std::optional<Change> change_;
  Time look_at_{}, stop_by_ = never;
  std::uint64_t looked_at_revision_ = 0;
};

}  // namespace boato
