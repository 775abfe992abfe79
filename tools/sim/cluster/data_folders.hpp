// SPDX-License-Identifier: Apache-2.0
// What a peer with a disk keeps beside its store: the declared topics and the node register. Like a host,
// this class writes one snapshot at a time, and a crash loses the snapshot that is being written.
#pragma once

#include "overlay/fleet/saved_fleet.hpp"
#include "tools/sim/cluster/peer_table.hpp"
#include "tools/sim/engine/scheduler.hpp"

#include <cstdint>
#include <map>
#include <vector>

namespace boato::sim {

class DataFolders {
 public:
  struct Snapshot {
    std::vector<std::vector<std::byte>> declarations;
    SavedFleet fleet;
    std::uint64_t revision = 0;
  };
  struct Folder {
    Snapshot stored, pending;
    bool writing = false;
    AccessTable::Rules rules;  // A host keeps them in a file of their own.
    std::uint64_t rules_digest = 0;
    std::vector<RememberedPeer> neighbours;
    Duration delay{0};  // Each write takes so much longer.
  };

  DataFolders(Scheduler& scheduler, const PeerTable& peers, bool keeps_neighbours)
      : scheduler_{scheduler}, peers_{peers}, keeps_neighbours_{keeps_neighbours} {}

  // Passes the folder to a new process, before it starts.
  void restore(const SimPeer& peer);
  // Call it after each step.
  void store_changes(const SimPeer& peer);
  void wipe(std::uint32_t peer) { folders_.erase(peer); }
  [[nodiscard]] Folder& of(std::uint32_t peer) { return folders_[peer]; }

 private:
  void finish_write_after(Duration delay, ProcessId process);

  Scheduler& scheduler_;
  const PeerTable& peers_;
  const bool keeps_neighbours_;
  std::map<std::uint32_t, Folder> folders_;
};

}  // namespace boato::sim
