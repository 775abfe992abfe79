// SPDX-License-Identifier: Apache-2.0
// Adds peers, and starts, pauses and ends their processes. A call that does not fit the peer's state does
// nothing.
#pragma once

#include "tools/sim/world/history_clients.hpp"
#include "tools/sim/world/network_input.hpp"
#include "tools/sim/world/seed_lists.hpp"

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <utility>

namespace boato::sim {

class Lifecycle {
 public:
  using EngineFactory = std::function<std::unique_ptr<WholePeer>(const EffectTargets&, const SimPeer&, Rng)>;

  Lifecycle(Cluster& cluster, Checkers& checkers, Monitors& monitors, Stepper& stepper, NetworkInput& input,
            TopicClients& clients, HistoryClients& history)
      : cluster_{cluster},
        checkers_{checkers},
        monitors_{monitors},
        stepper_{stepper},
        input_{input},
        clients_{clients},
        history_{history} {}

  // Every process that starts from now on runs an engine in place of the bare core. The world must have no
  // topics.
  void set_engine_factory(EngineFactory factory) { engine_factory_ = std::move(factory); }

  // The new peer is down. It gets a random key, or the one that SimPeer::generate_key derives from `key`.
  std::uint32_t add_peer(std::optional<Rng> key = {});
  void make_leaf(std::uint32_t index) { cluster_.peers[index].make_leaf(); }
  // For the settings of a machine that is down.
  [[nodiscard]] SimPeer& machine(std::uint32_t index) { return cluster_.peers[index]; }
  [[nodiscard]] SeedLists& seeds() { return seeds_; }
  void start(std::uint32_t index);
  // After a power loss, no machine resets the connections of the process.
  void crash(std::uint32_t index, bool power_loss);
  void leave(std::uint32_t index);
  void pause(std::uint32_t index);
  void resume(std::uint32_t index);
  // See PeerClock::skew.
  void skew_clock(std::uint32_t index, Duration wall_offset, std::int64_t ppm);

  // The peer must be down for these two faults. With a new key, it is another peer at the old address.
  void replace_key(std::uint32_t index);
  void wipe_disk(std::uint32_t index);
  // A copy of the data folder of a peer that is down, and the return of the folder to that copy.
  struct Image {
    Disk store;
    DataFolders::Folder files;
    Incarnation incarnation;
  };
  [[nodiscard]] Image take_image(std::uint32_t index);
  void put_back(std::uint32_t index, const Image& image);

  // Resumes all paused peers, and gives new seeds to isolated peers whose seeds are gone.
  void heal();

 private:
  void set_key(std::uint32_t index, Rng key);
  void end_process(SimPeer& peer, bool power_loss);

  Cluster& cluster_;
  Checkers& checkers_;
  Monitors& monitors_;
  Stepper& stepper_;
  NetworkInput& input_;
  TopicClients& clients_;
  HistoryClients& history_;
  SeedLists seeds_{cluster_};
  EngineFactory engine_factory_;
};

}  // namespace boato::sim
