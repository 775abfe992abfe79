// SPDX-License-Identifier: Apache-2.0
// Chooses the victims of crashes that must happen at a certain point in the life of an event.
#pragma once

#include "tools/sim/cluster/cluster.hpp"
#include "tools/sim/monitors/first_hop_monitor.hpp"
#include "tools/sim/world/publishers.hpp"

#include <cstdint>
#include <optional>
#include <span>
#include <vector>

namespace boato::sim {

class CrashTriggers {
 public:
  CrashTriggers(Cluster& cluster, const Publishers& publishers)
      : cluster_{cluster}, publishers_{publishers} {}

  // A peer that must forward the next published batch loses power while the frame is on its way.
  void arm_relay_crash() { ++relay_crashes_; }
  // The next peer that is the first to deliver an event crashes at once.
  void arm_reader_crash() { ++reader_crashes_; }
  void disarm_reader_crashes() { reader_crashes_ = 0; }

  // The caller crashes the peer of the returned hop.
  [[nodiscard]] std::optional<FirstHop> choose_relay(std::span<const FirstHop> hops);
  // A process cannot end within its own step, so this function plans a Happening::crash.
  void on_first_delivery(const SimPeer& peer);
  [[nodiscard]] ProcessId victim(std::uint32_t subject) const { return victims_[subject]; }

 private:
  [[nodiscard]] bool must_forward(const FirstHop& hop) const;

  Cluster& cluster_;
  const Publishers& publishers_;
  std::uint32_t relay_crashes_ = 0, reader_crashes_ = 0;
  std::vector<ProcessId> victims_;
};

}  // namespace boato::sim
