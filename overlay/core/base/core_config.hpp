// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "overlay/access/config.hpp"
#include "overlay/fleet/config.hpp"
#include "overlay/membership/config.hpp"
#include "overlay/multicast/base/config.hpp"
#include "overlay/order/config.hpp"
#include "overlay/past/config.hpp"
#include "overlay/relay/config.hpp"
#include "overlay/replica/config.hpp"
#include "overlay/roster/roster_config.hpp"
#include "overlay/sequencer/config.hpp"
#include "overlay/stream/config.hpp"

namespace boato {

// All limits and times of one peer, by room. The defaults are those of the design and have every limit on.
struct CoreConfig {
  MembershipConfig membership;
  DialerConfig dialer;
  DirectoryConfig directory;
  RosterConfig roster;
  StreamSetConfig streams;
  EventCacheConfig cache;
  FifoConfig fifo;
  TotalConfig total;
  SequencerConfig sequencer;
  MulticastConfig multicast;
  ReplicationConfig replication;
  PastConfig past;
  std::size_t hold_bytes_max = std::size_t{64} << 20;  // events held back for order, all topics together
  bool interest_routed = true;  // false: no other peer sees our predicates, and we are sent everything
  Duration narrow_after = std::chrono::seconds{10};     // an interest that only lets go is told so late
  Duration attributes_every = std::chrono::seconds{1};  // what a peer says of itself is told so often at most
  std::size_t topics_max = 16384;                       // open at one peer
  std::size_t replicas_opened_at_once = 64;             // after a restart
  std::size_t payload_max = wire::payload_bytes_max;    // of the application; linked peers compare it
  std::size_t patterns_max = 256;
  std::size_t views_max = 16384;                           // answers of topology tools that nobody has taken
  Duration stay_after_founding = std::chrono::seconds{1};  // news of a topic spreads in hundreds of ms
  Duration idle_when_crowded = std::chrono::seconds{5};    // before a publisher releases a topic early
  Duration sweep_every = std::chrono::seconds{1};
  Duration expect_neighbours_for =
      std::chrono::minutes{10};  // after a restart, before a peer counts as alone
  Duration expect_guests_for{};  // after start-up; peers that cannot be dialled return within this time
  std::uint64_t outbox_bytes_max = std::uint64_t{1} << 30;  // of the outbox on disk
  bool outbox_drops_oldest = false;
  Duration name_lookup_within = std::chrono::seconds{1};
  Duration slept_least = std::chrono::seconds{1};  // so late comes no deadline in a process that runs
  LinkBudgetConfig links;
  RelayConfig relay;
  AccessConfig access;
  FleetConfig fleet;
};

}  // namespace boato
