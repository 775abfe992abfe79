// SPDX-License-Identifier: Apache-2.0
// Small worlds for planted faults of replicas (fault_scenes.hpp).
#pragma once

#include <string_view>

namespace boato::sim::disk_scenes {

// Replicas whose disks are full and slow, power cuts for everybody, and a reader from the beginning long
// after caches have forgotten.
inline constexpr std::string_view disks = R"(
peers = 16
joining = 2s
duration = 150s
quiet = 75s
stores = 8
check_every = 4

[network]
loss = 2%

[topic t]
durability = disk
replicas = 3
members = 50%
publishers = 3
rate = 10/s
payload = 100
publish = 8s .. 60s

[timeline]
at 15s disk-full 25% for 10s
at 20s disk-slow 40% for 10s
at 30s crash 100% silent
at 31s restart 100%
at 45s cut 50%
at 149s replay 1
)";

// A replica comes back without its disk, again and again, and another one dies at once: what both had said is
// on the third alone.
inline constexpr std::string_view wiped = R"(
peers = 10
joining = 2s
duration = 100s
quiet = 75s
stores = 3
check_every = 4

[network]
delay = 10ms .. 50ms

[topic t]
durability = disk
replicas = 3
members = 50%
publishers = 3
rate = 20/s
payload = 100
publish = 8s .. 90s

[timeline]
every 14s from 20s to 76s disk-slow 3 for 4s
every 14s from 21s to 77s crash 1 among-seeds
every 14s from 22s to 78s restart all wiped
)";

// One replica is behind, a second has just lost its disk, and the third, which alone has the last events, is
// out of reach when readers begin.
inline constexpr std::string_view lost_disk = R"(
peers = 10
joining = 2s
duration = 45s
quiet = 75s
stores = 3
check_every = 4

[network]
delay = 1ms .. 10ms

[topic t]
durability = disk
replicas = 3
members = 50%
publishers = 3
rate = 20/s
payload = 100
publish = 8s .. 21s

[timeline]
at 17s disk-slow 1 among-seeds for 9s
at 21s crash 1 among-seeds
at 21100ms partition 1 among-seeds for 8s
at 21200ms restart all wiped
every 500ms from 21500ms to 24s replay 1
)";

// Readers that begin while replicas are behind, and durable subscriptions that wander, over a topic that
// keeps little.
inline constexpr std::string_view past = R"(
peers = 14
joining = 2s
duration = 110s
quiet = 75s
stores = 6
check_every = 4

[network]
delay = 5ms .. 60ms
loss = 2%

[topic t]
durability = disk
replicas = 3
members = 50%
publishers = 3
rate = 20/s
payload = 100
publish = 8s .. 100s
retain = 40s

[timeline]
at 9s durable 2
every 12s from 20s to 92s crash 1 among-seeds
every 12s from 23s to 95s restart all
every 12s from 24s to 96s replay 1
at 45s disk-slow 2 for 8s
)";

// Durable subscriptions that wander while some peers reach one replica, and not the others.
inline constexpr std::string_view usurpers = R"(
peers = 12
joining = 2s
duration = 110s
quiet = 75s
stores = 3
check_every = 4

[network]
delay = 5ms .. 60ms

[topic t]
durability = disk
replicas = 3
members = 50%
publishers = 3
rate = 5/s
payload = 100
publish = 8s .. 100s

[timeline]
at 9s durable 4
every 16s from 20s to 90s partition 40% for 10s
)";

// Readers that begin while members answer each other, over links whose round trips differ much.
inline constexpr std::string_view past_causal = R"(
peers = 14
joining = 2s
duration = 70s
quiet = 75s
stores = 6
check_every = 4

[network]
delay = 5ms .. 200ms
loss = 3%

[topic t]
durability = disk
order = causal
replicas = 3
members = all
publishers = 8
rate = 10/s
payload = 100
publish = 8s .. 60s

[timeline]
at 9s durable 1
every 9s from 15s to 60s replay 1
every 14s from 20s to 50s crash 1 among-seeds
every 14s from 24s to 54s restart all
)";

}  // namespace boato::sim::disk_scenes
