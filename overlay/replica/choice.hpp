// SPDX-License-Identifier: Apache-2.0
// Who will be the replicas of a topic: its creator chooses, among peers with a store that it knows, and later
// the replicas that are left.
// First as many places as possible (a place is a network address: one host), then by rendezvous rank of topic
// and peer, so that topics spread evenly. Whoever chooses elsewhere may choose otherwise: what counts is the
// founding (ordering.md 1).
#pragma once

#include "overlay/base/crypto.hpp"
#include "overlay/wire/replica_set.hpp"

#include <cstdint>
#include <span>
#include <vector>

namespace boato {

struct Candidate {
  PeerId id;
  std::uint64_t place = 0;  // equal for peers that fail together
  bool linked = false;      // known to live; the others are hearsay, and come behind
  bool relayed = false;     // most peers would reach it through a relay: it comes behind the others
};

// At most `wanted` of them, those who `stay` first; none if there is no candidate.
[[nodiscard]] wire::ReplicaSet choose_replicas(const Crypto& crypto, const TopicId& topic,
                                               std::span<const Candidate> candidates, std::uint32_t wanted,
                                               std::span<const PeerId> stay = {});

}  // namespace boato
