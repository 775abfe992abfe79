// SPDX-License-Identifier: Apache-2.0
// All peers of a world, by index and by ID, and the memory pools that their cores share.
#pragma once

#include "overlay/base/slab.hpp"
#include "overlay/roster/record_pool.hpp"
#include "tools/sim/cluster/sim_peer.hpp"

#include <cstdint>
#include <deque>
#include <memory>
#include <utility>
#include <vector>

namespace boato::sim {

class PeerTable {
 public:
  PeerTable(const Scheduler& scheduler, bool real_crypto);

  // The new peer has no key yet.
  std::uint32_t add(bool listens);
  void generate_key(std::uint32_t peer, Rng rng);

  [[nodiscard]] std::uint32_t size() const { return static_cast<std::uint32_t>(peers_.size()); }
  [[nodiscard]] SimPeer& operator[](std::uint32_t peer) { return peers_[peer]; }
  [[nodiscard]] const SimPeer& operator[](std::uint32_t peer) const { return peers_[peer]; }
  [[nodiscard]] auto begin() const { return peers_.begin(); }
  [[nodiscard]] auto end() const { return peers_.end(); }

  // The peer that has this ID, or had it before it lost its key. The result is no_peer for an unknown ID.
  [[nodiscard]] std::uint32_t index_of(const PeerId& id) const;
  // Like index_of, but the result is null unless that peer is up.
  [[nodiscard]] const SimPeer* find_machine(const PeerId& id) const;
  // Null unless a process runs under exactly this ID.
  [[nodiscard]] const SimPeer* find_running(const PeerId& id) const;
  [[nodiscard]] std::vector<std::uint32_t> in_ring_order() const;

  // The peer has not started again since this process, which may have ended.
  [[nodiscard]] bool is_latest(ProcessId process) const {
    return process.peer < size() && peers_[process.peer].process() == process;
  }
  [[nodiscard]] bool up(ProcessId process) const { return is_latest(process) && peers_[process.peer].up(); }
  [[nodiscard]] bool staying(ProcessId process) const {
    return up(process) && peers_[process.peer].staying();
  }
  [[nodiscard]] bool serving(ProcessId process) const {
    return up(process) && peers_[process.peer].serving();
  }

  [[nodiscard]] const Crypto& crypto() const { return crypto_; }
  [[nodiscard]] const NetworkId& network_id() const { return network_id_; }
  [[nodiscard]] SlabPool& slabs() { return slabs_; }
  // Keeps the event memory of an engine, which frames and other peers may use after its process has ended.
  void keep_memory(std::shared_ptr<const void> owner) { memories_.push_back(std::move(owner)); }
  [[nodiscard]] RecordPool& records() { return records_; }

 private:
  const Scheduler& scheduler_;
  const Crypto& crypto_;
  NetworkId network_id_;
  SlabPool slabs_;
  std::vector<std::shared_ptr<const void>> memories_;
  RecordPool records_;
  std::deque<SimPeer> peers_;
  std::vector<std::pair<std::uint64_t, std::uint32_t>> by_ring_place_;  // It is sorted, and keeps lost keys.
};

}  // namespace boato::sim
