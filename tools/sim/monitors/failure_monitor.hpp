// SPDX-License-Identifier: Apache-2.0
// Measures failure detection and rejoining. It compares the rosters with the true state of the peers.
#pragma once

#include "tools/sim/cluster/cluster.hpp"
#include "tools/sim/metrics/deaths.hpp"

#include <cstdint>
#include <vector>

namespace boato::sim {

class FailureMonitor {
 public:
  FailureMonitor(const Cluster& cluster, Scheduler& scheduler) : cluster_{cluster}, scheduler_{scheduler} {}

  // Watching deaths polls every roster after a crash, so a scenario must request it.
  void watch_deaths(bool enabled) { watches_deaths_ = enabled; }

  void on_start(const SimPeer& peer);
  void on_ready(const SimPeer& peer);
  void on_crash(const SimPeer& peer);
  void on_pause(const SimPeer& peer) { deaths_.paused(cluster_.now(), peer.index()); }
  void on_resume(const SimPeer& peer) { deaths_.resumed(cluster_.now(), peer.index()); }
  void on_note(const SimPeer& peer, const Note& note);

  [[nodiscard]] const Deaths& deaths() const { return deaths_; }
  [[nodiscard]] std::uint64_t restarts() const { return restarts_; }
  // The microseconds from each restart to the first `ready` notice.
  [[nodiscard]] const Histogram& rejoin_times() const { return rejoin_times_; }

 private:
  struct Start {
    Time at{};
    bool rejoining = false;
  };

  [[nodiscard]] bool lists(const SimPeer& member, const SimPeer& other) const;
  [[nodiscard]] bool suspects(const SimPeer& member, const SimPeer& other) const;
  void poll_rosters();
  void count_false_removals(const SimPeer& member);

  const Cluster& cluster_;
  Scheduler& scheduler_;
  Deaths deaths_;
  bool watches_deaths_ = false, polling_ = false;
  std::vector<Start> starts_;  // Each peer's latest start is at its index.
  std::uint64_t restarts_ = 0;
  Histogram rejoin_times_;
};

}  // namespace boato::sim
