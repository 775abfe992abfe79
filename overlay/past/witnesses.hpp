// SPDX-License-Identifier: Apache-2.0
// Decides whether the replicas that have named their frontiers know every acknowledged event.
//
// A quorum holds each such event, so intact replicas that intersect every quorum do. A replica that has lost
// its store is no witness, and no wait replaces an answer.
#pragma once

#include "overlay/wire/replica_set.hpp"

#include <algorithm>
#include <cstdint>
#include <map>
#include <utility>
#include <vector>

namespace boato {

// The state of a replica's copy. A later value is the better source.
enum class CopyState : std::uint8_t {
  none,     // The replica is new, or has not answered.
  lost,     // It has lost what it had acknowledged.
  intact,   // It has what it has acknowledged.
  current,  // It also has everything that the former configuration has acknowledged.
};

class Witnesses {
 public:
  Witnesses(wire::ReplicaSet former, wire::ReplicaSet present, const PeerId& self, CopyState own,
            bool on_disk)
      : former_{std::move(former)},
        present_{std::move(present)},
        self_{self},
        on_disk_{on_disk},
        states_{{self, own}} {}

  [[nodiscard]] bool is_present(const PeerId& peer) const { return present_.has(peer); }
  // Whether such an answer adds evidence.
  [[nodiscard]] bool needs(const PeerId& peer, CopyState state) const {
    return peer != self_ && (former_.has(peer) || present_.has(peer)) && state > state_of(peer);
  }
  void add(const PeerId& peer, CopyState state) { states_[peer] = state; }

  [[nodiscard]] bool suffice() const {
    // This replica may have been part of a quorum of the present configuration too.
    if (state_of(self_) == CopyState::lost) {
      // Lost memory cannot return, so the answers of all replicas show all that is left. A disk can return.
      if (!on_disk_ && count(present_, CopyState::lost) == present_.size()) return true;
      if (!intersect_every_quorum(present_)) return false;
    }
    return count(present_, CopyState::current) > 0 || intersect_every_quorum(former_);
  }

  [[nodiscard]] bool majority_is_lost() const {
    const auto has_lost = [&](const wire::ReplicaSet& set) {
      return count(set, CopyState::lost) - count(set, CopyState::intact) >= set.quorum();
    };
    return on_disk_ && (has_lost(present_) || (has_lost(former_) && !suffice()));
  }

  // Every replica has answered or is gone, and the answers do not suffice.
  template <class Predicate>
  [[nodiscard]] bool are_exhausted(const Predicate& is_gone) const {
    return !suffice() && std::ranges::all_of(to_ask(), [&](const PeerId& peer) {
      return state_of(peer) != CopyState::none || is_gone(peer);
    });
  }

  // The replicas whose next answer can add evidence.
  [[nodiscard]] std::vector<PeerId> to_ask() const {
    std::vector<PeerId> peers;
    for (const PeerId& peer : former_.voters())
      if (!present_.has(peer) && needs(peer, CopyState::intact)) peers.push_back(peer);
    for (const PeerId& peer : present_.voters())
      if (needs(peer, CopyState::current)) peers.push_back(peer);
    return peers;
  }

  // The replicas that have answered, with the best source first.
  [[nodiscard]] std::vector<PeerId> sources() const {
    std::vector<PeerId> peers;
    for (const CopyState wanted : {CopyState::current, CopyState::intact, CopyState::lost})
      for (const auto& [peer, state] : states_)
        if (state == wanted && peer != self_) peers.push_back(peer);
    return peers;
  }

 private:
  [[nodiscard]] CopyState state_of(const PeerId& peer) const {
    const auto at = states_.find(peer);
    return at == states_.end() ? CopyState::none : at->second;
  }
  [[nodiscard]] std::size_t count(const wire::ReplicaSet& set, CopyState least) const {
    return static_cast<std::size_t>(
        std::ranges::count_if(set.voters(), [&](const PeerId& peer) { return state_of(peer) >= least; }));
  }
  [[nodiscard]] bool intersect_every_quorum(const wire::ReplicaSet& set) const {
    return count(set, CopyState::intact) + set.quorum() > set.size();
  }

  wire::ReplicaSet former_, present_;
  PeerId self_;
  bool on_disk_;
  std::map<PeerId, CopyState> states_;
};

}  // namespace boato
