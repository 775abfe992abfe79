// SPDX-License-Identifier: Apache-2.0
// Decides when the publishers publish, and finishes their steps.
#pragma once

#include "tools/sim/world/crash_triggers.hpp"
#include "tools/sim/world/lifecycle.hpp"
#include "tools/sim/world/publishers.hpp"

#include <cstdint>

namespace boato::sim {

class PublishDriver {
 public:
  PublishDriver(const EffectTargets& parts, Stepper& stepper, TopicClients& clients, Lifecycle& lifecycle)
      : cluster_{parts.cluster},
        monitors_{parts.monitors},
        publishers_{parts.publishers},
        triggers_{parts.triggers},
        stepper_{stepper},
        clients_{clients},
        lifecycle_{lifecycle} {}

  void add(const PublisherPlan& plan, Time first_batch);
  void on_timer(std::uint32_t publisher);
  // The first publisher whose peer is serving publishes this many events at once.
  void burst(std::uint64_t events);
  // Every publisher publishes this many single events.
  void probe(std::uint32_t events);

 private:
  void publish(std::uint32_t publisher, std::uint16_t events);

  Cluster& cluster_;
  Monitors& monitors_;
  Publishers& publishers_;
  CrashTriggers& triggers_;
  Stepper& stepper_;
  TopicClients& clients_;
  Lifecycle& lifecycle_;
};

}  // namespace boato::sim
