// SPDX-License-Identifier: Apache-2.0
// The disks of the peers that have a store. This class gives writes and reads their latency, and passes the
// answers to the cores.
#pragma once

#include "tools/sim/cluster/peer_table.hpp"
#include "tools/sim/engine/disk.hpp"
#include "tools/sim/engine/scheduler.hpp"

#include <cstdint>
#include <map>

namespace boato::sim {

class Disks {
 public:
  Disks(Scheduler& scheduler, PeerTable& peers, Rng& rng) : scheduler_{scheduler}, peers_{peers}, rng_{rng} {}

  // Call it before the peer starts.
  void add(std::uint32_t peer);
  void add_outbox(std::uint32_t peer);
  // Null if the peer has no store.
  [[nodiscard]] const Disk* find(std::uint32_t peer) const;
  // The disks by peer.
  [[nodiscard]] const std::map<std::uint32_t, Disk>& all() const { return disks_; }
  [[nodiscard]] bool was_wiped(std::uint32_t peer) const;

  // The peer must have a disk for these functions.
  void set_faults(std::uint32_t peer, bool full, bool slow);
  // No write or read completes before `until`.
  void stall(std::uint32_t peer, Time until) { stalled_until_[peer] = std::max(stalled_until_[peer], until); }
  Incarnation open(std::uint32_t peer, Incarnation opener) { return disks_.at(peer).open(opener); }
  void crash(std::uint32_t peer) { disks_.at(peer).crash(rng_); }
  // Only crash() may follow, because the process awaits answers to these writes.
  void drop_unsynced(std::uint32_t peer) { disks_.at(peer).drop_unsynced(); }
  void put_back(std::uint32_t peer, const Disk& image) { disks_.at(peer) = image; }
  void wipe(std::uint32_t peer) { disks_.at(peer).wipe(scheduler_.now()); }
  void write(std::uint32_t peer, Persist persist);
  void read(std::uint32_t peer, const ReadWish& request);

 private:
  void schedule_commit(std::uint32_t peer);
  void commit_after(Duration delay, ProcessId process);
  void read_after(Duration delay, ProcessId process, const ReadWish& request);

  Scheduler& scheduler_;
  PeerTable& peers_;
  Rng& rng_;
  std::map<std::uint32_t, Disk> disks_;
  std::map<std::uint32_t, Time> stalled_until_;
};

}  // namespace boato::sim
