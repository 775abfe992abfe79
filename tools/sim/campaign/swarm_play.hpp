// SPDX-License-Identifier: Apache-2.0
// Plays a swarm: one drawn world per seed, side by side, and tells what was broken and how to see it again.
#pragma once

#include "tools/sim/runner/scenario.hpp"

#include <cstdint>
#include <functional>
#include <optional>
#include <string>

namespace boato::sim {

struct SwarmOptions {
  std::uint64_t from = 1, seeds = 100;
  bool disks = false;                // see with_disks
  bool causal = false;               // see with_causes
  bool targets = false;              // see with_targets
  bool total = false;                // see with_total
  bool uniform = false;              // see with_uniform
  bool domains = false;              // see with_domains
  bool sites = false;                // see with_sites
  bool long_faults = false;          // see with_long_faults
  bool thin = false;                 // see with_thin_links
  bool devices = false;              // leaves, and peers with an outbox
  bool mixed = false;                // The seed selects the kinds of topics.
  bool queues = false;               // see with_queues
  bool names = false;                // see with_names
  bool programs = false;             // see with_programs
  bool unsigned_topics = false;      // All declared topics of events are unsigned.
  bool identity = false;             // see draw_identity_plan
  std::optional<unsigned> outbound;  // percent of the peers; see with_nats
  std::uint32_t peers_min = 8, peers_max = 24;
  unsigned jobs = 1;
  bool json = false;                                 // a line for each seed
  bool show = false;                                 // each world as a scenario first
  bool trace = false;                                // every effect of every peer
  std::function<void(const std::string&)> progress;  // now and then
};

// The network and the faults of a seed, with the topics that the options ask for.
[[nodiscard]] Scenario swarm_scenario(std::uint64_t seed, const SwarmOptions& options);
// The command that plays one seed again.
[[nodiscard]] std::string replay_of(const SwarmOptions& options, std::uint64_t seed);
// False: some seed failed. What comes out goes to stdout, in the order of the seeds. A lone seed
// is played in this process, where a debugger sees it.
[[nodiscard]] bool play_swarm(const SwarmOptions& options);

}  // namespace boato::sim
