// SPDX-License-Identifier: Apache-2.0
// Runs thousands of real PeerCores in one process on virtual time. All randomness comes from one seed, and
// nothing depends on memory addresses, so one seed and one build always give the same trace hash.
//
// World owns the parts of the simulation and runs their event loop. It does not choose faults: see
// runner/scenario.hpp and campaign/swarm.cpp.
#pragma once

#include "tools/sim/checkers/checkers.hpp"
#include "tools/sim/cluster/cluster.hpp"
#include "tools/sim/monitors/monitors.hpp"
#include "tools/sim/world/publish_driver.hpp"
#include "tools/sim/world/roster_editor.hpp"

#include <cstdint>
#include <functional>
#include <utility>

namespace boato::sim {

class World {
 public:
  explicit World(WorldOptions options) : cluster_{std::move(options)} {}

  [[nodiscard]] Time now() const { return cluster_.now(); }
  // After a storm of frames, only the clock advances.
  void run_until(Time until);
  // Calls `action` between the steps of peers.
  void at(Time when, std::function<void()> action) { cluster_.scheduler.at(when, std::move(action)); }
  // The number of entries that the loop has taken from the heap.
  [[nodiscard]] std::uint64_t happenings() const { return happenings_; }

  // Call it after the blocks of a partition are removed. `isolated` is the only peer that was cut off, or
  // no_peer.
  void end_partition(std::uint32_t isolated);
  // Ends all network faults and pauses. Peers that have crashed or left stay down.
  void heal();
  // Call it after a direct call of a core.
  void finish_step(std::uint32_t index) { stepper_.finish_step(peer(index)); }
  // See Checkers::check_at_rest. The world may run for some seconds.
  void check_at_rest();

  [[nodiscard]] const Cluster& cluster() const { return cluster_; }
  [[nodiscard]] const Trace& trace() const { return cluster_.trace; }
  [[nodiscard]] const PeerTable& peers() const { return cluster_.peers; }
  [[nodiscard]] const SimPeer& peer(std::uint32_t index) const { return cluster_.peers[index]; }
  [[nodiscard]] const SubscriptionTable& subscriptions() const { return cluster_.subscriptions; }
  [[nodiscard]] SlabPool& slabs() { return cluster_.peers.slabs(); }
  [[nodiscard]] SimNetwork& network() { return cluster_.network; }
  [[nodiscard]] TopicCatalog& topics() { return cluster_.topics; }
  [[nodiscard]] Disks& disks() { return cluster_.disks; }
  [[nodiscard]] DataFolders& folders() { return cluster_.folders; }
  [[nodiscard]] Checkers& checkers() { return checkers_; }
  [[nodiscard]] Monitors& monitors() { return monitors_; }
  [[nodiscard]] const Publishers& publishers() const { return publishers_; }
  [[nodiscard]] CrashTriggers& triggers() { return triggers_; }
  [[nodiscard]] TopicClients& clients() { return clients_; }
  [[nodiscard]] HistoryClients& history() { return history_; }
  [[nodiscard]] Lifecycle& lifecycle() { return lifecycle_; }
  [[nodiscard]] PublishDriver& publishing() { return publishing_; }
  [[nodiscard]] RosterEditor& rosters() { return rosters_; }

 private:
  void dispatch(const EventHeap::Entry& entry);
  void release_frames();
  [[nodiscard]] EffectTargets effect_targets() {
    return {cluster_, checkers_, monitors_, publishers_, triggers_};
  }

  // Each object calls only objects that are declared before it.
  Cluster cluster_;
  Checkers checkers_{cluster_};
  Monitors monitors_{cluster_, cluster_.scheduler, checkers_.ghost()};
  Publishers publishers_{cluster_, checkers_.ghost(), monitors_};
  CrashTriggers triggers_{cluster_, publishers_};
  Stepper stepper_{effect_targets()};
  NetworkInput input_{cluster_, checkers_, monitors_, stepper_};
  TopicClients clients_{cluster_, checkers_, stepper_};
  HistoryClients history_{cluster_, checkers_, stepper_, clients_};
  Lifecycle lifecycle_{cluster_, checkers_, monitors_, stepper_, input_, clients_, history_};
  PublishDriver publishing_{effect_targets(), stepper_, clients_, lifecycle_};
  RosterEditor rosters_{cluster_, stepper_, clients_};
  std::uint64_t happenings_ = 0;
};

}  // namespace boato::sim
