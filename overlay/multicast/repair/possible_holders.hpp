// SPDX-License-Identifier: Apache-2.0
// Names the peers that may hold a missing event, and knows which processes have ended.
// An unreachable peer may hold it. A process has ended only if it has left, its peer runs in a later
// incarnation, its host refuses connections, or its node was forgotten.
#pragma once

#include "overlay/multicast/base/context.hpp"

#include <map>
#include <optional>
#include <vector>

namespace boato {

class PossibleHolders {
 public:
  explicit PossibleHolders(const MulticastContext& context) : context_{context} {}

  // No cache holds an event for longer. An unreachable member is awaited so long.
  [[nodiscard]] Duration horizon() const;
  // Whether the peer is a replica in memory that may still hold an event of this age.
  [[nodiscard]] bool may_retain(const PeerId& peer, Duration age) const;
  // The other members, and the removed ones that may still run.
  [[nodiscard]] std::vector<PeerId> members() const;
  // The publisher of a stream, if the stream set or the roster knows it.
  [[nodiscard]] std::optional<StreamKey> publisher_of(StreamTag stream) const;
  [[nodiscard]] bool may_run(const StreamKey& process) const;
  [[nodiscard]] bool has_ended(const PeerId& peer) const;
  // The peer's last roster entry, or null.
  [[nodiscard]] const MemberRecord* entry_of(const PeerId& peer) const;

  void on_ended(const PeerId& peer);
  void on_alive(const PeerId& peer) { ended_.erase(peer); }

 private:
  // The peer was reported as ended, and has shown no later entry since.
  [[nodiscard]] bool was_reported_ended(const PeerId& peer) const;

  const MulticastContext& context_;
  std::map<PeerId, std::optional<Incarnation>> ended_;  // with the incarnation of its entry at that time
};

}  // namespace boato
