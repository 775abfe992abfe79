// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "overlay/core/base/core_config.hpp"
#include "tools/sim/engine/conditions.hpp"
#include "tools/sim/engine/reachability.hpp"
#include "tools/sim/engine/trace.hpp"

#include <chrono>
#include <cstdint>
#include <optional>

namespace boato::sim {

struct WorldOptions {
  std::uint64_t seed = 1;
  NetworkDials network{};
  ReachPlan reach{};
  const NetworkMap* map =
      nullptr;  // It replaces `reach`, the delays and the bandwidth, and outlives the world.
  CoreConfig core{};
  std::uint32_t seeds = 3;   // The other peers join through this many first peers.
  bool full_links = false;   // Links use real handshakes, records and byte streams.
  bool real_crypto = false;  // The default is toy cryptography, which is fast enough for 10,000 peers.
  // If it is set, faults may outlast the retention, and all of them have ended by then.
  std::optional<Time> long_faults_end;
  // Peers draw their incarnations at random and remember their neighbours, as a host does.
  bool like_hosts = false;
  bool hasty = false;       // Peers open topics at once, so that many of them create the same topic.
  Time introduce_at{};      // Until then only seeds open topics: see RosterEditor::introduce_members.
  std::uint32_t sites = 0;  // See Scenario::sites.
  Duration grace = std::chrono::seconds{10};  // A new filter may take this long to apply: see ghost.hpp.
  std::uint32_t check_every = 1;              // Every n-th step checks a core's invariants; 0 means never.
  Trace::Output trace{};
};

}  // namespace boato::sim
