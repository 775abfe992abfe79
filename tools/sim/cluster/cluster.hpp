// SPDX-License-Identifier: Apache-2.0
// The simulated system: time, peers, network, disks, and what the applications have opened. Each part keeps
// its state private, and calls only parts that are declared before it. Checkers and monitors get a const
// Cluster.
#pragma once

#include "tools/sim/cluster/data_folders.hpp"
#include "tools/sim/cluster/disks.hpp"
#include "tools/sim/cluster/peer_table.hpp"
#include "tools/sim/cluster/reader_table.hpp"
#include "tools/sim/cluster/replica_survey.hpp"
#include "tools/sim/cluster/sim_network.hpp"
#include "tools/sim/cluster/subscription_table.hpp"
#include "tools/sim/cluster/topic_catalog.hpp"
#include "tools/sim/cluster/world_options.hpp"
#include "tools/sim/engine/scheduler.hpp"
#include "tools/sim/engine/trace.hpp"

#include <utility>

namespace boato::sim {

struct Cluster {
  explicit Cluster(WorldOptions world_options) : options{std::move(world_options)} {}
  Cluster(const Cluster&) = delete;
  Cluster& operator=(const Cluster&) = delete;
  ~Cluster() = default;

  [[nodiscard]] Time now() const { return scheduler.now(); }

  const WorldOptions options;
  Rng rng{options.seed};
  // Disks and durable subscriptions draw from their own generator, so they do not disturb other draws.
  Rng storage_rng = Rng{options.seed}.fork("disks");
  Scheduler scheduler;
  Trace trace{scheduler, options.trace};
  PeerTable peers{scheduler, options.real_crypto};
  SimNetwork network{options, scheduler, peers, rng};
  TopicCatalog topics;
  Disks disks{scheduler, peers, storage_rng};
  DataFolders folders{scheduler, peers, options.like_hosts};
  ReplicaSurvey replicas{peers, disks};
  SubscriptionTable subscriptions;
  ReaderTable readers{scheduler, peers, topics, storage_rng};
};

}  // namespace boato::sim
