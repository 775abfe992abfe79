// SPDX-License-Identifier: Apache-2.0
// Small worlds for planted faults of total order (fault_scenes.hpp).
#pragma once

#include <string_view>

namespace boato::sim::total_scenes {

// Links end, members come, pause and are cut off, while four publishers publish.
inline constexpr std::string_view total = R"(
peers = 16
joining = 2s
duration = 60s
quiet = 100s
check_every = 4

[network]
loss = 2%

[topic t]
order = total
replicas = 3
members = all
publishers = 4
rate = 10/s
payload = 100
publish = 10s .. 50s

[timeline]
at 18s cut 50%
at 22s join 2
at 26s pause 3 for 2s
at 32s partition 30% for 5s
at 42s join 2
)";

// Whoever numbers dies, again and again, and comes back without its log.
inline constexpr std::string_view dying_voters = R"(
peers = 12
joining = 2s
duration = 70s
quiet = 100s
check_every = 4

[network]
delay = 10ms .. 30ms

[topic t]
order = total
replicas = 5
members = all
publishers = 3
rate = 20/s
payload = 100
publish = 10s .. 60s

[timeline]
every 9s from 16s to 52s crash 1
every 9s from 20s to 56s restart all
)";

// Publishers see events as they come, and answer.
inline constexpr std::string_view glances = R"(
peers = 8
joining = 2s
duration = 25s
quiet = 20s
check_every = 4

[network]
delay = 10ms .. 60ms

[topic t]
order = total-causal
glances = none
replicas = 3
members = all
publishers = 4
rate = 20/s
payload = 100
publish = 10s .. 20s
)";

// Power cuts for everybody while disks are slow, so that much is not synced; who reads from the beginning
// gets it all in one order.
inline constexpr std::string_view total_disks = R"(
peers = 9
joining = 2s
duration = 70s
quiet = 75s
stores = 5
check_every = 4

[network]
delay = 5ms .. 30ms

[topic t]
order = total
durability = disk
replicas = 3
members = 50%
publishers = 3
rate = 10/s
payload = 100
publish = 8s .. 60s

[timeline]
every 15s from 21s to 51s disk-slow 100% for 5s
every 15s from 25s to 55s crash 100% silent
every 15s from 26s to 56s restart 100%
at 69s replay 1
)";

// Voters die for good, one after another, and others take their place; members come later.
inline constexpr std::string_view replaced_voters = R"(
peers = 9
joining = 2s
duration = 70s
quiet = 40s
replace_after = 4s
check_every = 4

[network]
delay = 5ms .. 30ms

[topic t]
order = total
replicas = 3
members = all
publishers = 2
rate = 5/s
payload = 100
publish = 8s .. 65s

[timeline]
every 12s from 15s to 51s crash 1 spare-publishers
every 12s from 24s to 60s join 1
)";

// Events go to the voters alone, who send them on; whoever numbers dies, again and again.
inline constexpr std::string_view centralised = R"(
peers = 24
joining = 2s
duration = 60s
quiet = 40s
check_every = 4

[network]
delay = 10ms .. 30ms

[topic t]
order = total
sequencer = centralised
replicas = 3
members = all
publishers = 2
rate = 5/s
payload = 100
publish = 12s .. 50s

[timeline]
every 10s from 18s to 48s crash 1 among-holders
every 10s from 21s to 51s restart all

[gates]
publisher_copies <= 3
pulls <= 150
)";

// Voters in memory come back and subscribe, when the first events have left all caches.
inline constexpr std::string_view returning_voters = R"(
peers = 4
joining = 1s
duration = 130s
quiet = 20s
check_every = 4

[topic t]
order = total
members = all
publishers = 1
rate = 1/s
publish = 8s .. 128s

[timeline]
every 5s from 75s to 120s crash 1 spare-publishers
every 5s from 75400ms to 121s restart all

[gates]
gaps = 0
early <= 30
)";

}  // namespace boato::sim::total_scenes
