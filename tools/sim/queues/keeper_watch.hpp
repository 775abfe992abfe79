// SPDX-License-Identifier: Apache-2.0
// Shows the oracle what the keepers of one process apply, and what they warn of.
#pragma once

#include "tools/sim/process/sim_engine.hpp"
#include "tools/sim/queues/queue_oracle.hpp"

#include <map>

namespace boato::sim {

class KeeperWatch final : public SimObserver {
 public:
  KeeperWatch(const EffectTargets& targets, const SimPeer& peer, QueueOracle& oracle)
      : SimObserver{targets, peer}, cluster_{targets.cluster}, peer_{peer}, oracle_{oracle} {}

  void on_queue_event(const queue::Context& context, const queue::State& state, const queue::LogEvent& event,
                      const queue::Changes& changes) override;
  void on_queue_warning(const std::string& topic, std::string_view warning) override;

 private:
  Cluster& cluster_;
  const SimPeer& peer_;
  QueueOracle& oracle_;
  std::map<std::size_t, std::uint64_t> applied_;  // by queue: the number of the last event
};

}  // namespace boato::sim
