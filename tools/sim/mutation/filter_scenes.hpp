// SPDX-License-Identifier: Apache-2.0
// Small worlds for planted faults of content routing (fault_scenes.hpp): members want some events only.
#pragma once

#include <string_view>

namespace boato::sim::filter_scenes {

// Events for some, in a calm world: each has its own at once, by members that want it or lie on the way.
inline constexpr std::string_view filters = R"(
about = "each event is for one in twenty"
peers = 100
joining = 5s
duration = 60s
quiet = 20s
check_every = 100

[network]
delay = 10ms .. 30ms

[topic t]
members = all
publishers = 2
rate = 5/s
publish = 20s .. 55s
selectivity = 5%

[gates]
lost = 0
latency_worst <= 400
)";

// Batches are full, and each event in them is for others than the one before it.
inline constexpr std::string_view filters_busy = R"(
about = "batches of 40 events, each for one member in twenty"
peers = 40
joining = 5s
duration = 40s
quiet = 20s
check_every = 40

[network]
delay = 10ms .. 12ms

[topic t]
members = all
publishers = 1
rate = 4/s
batch = 40
publish = 20s .. 38s
selectivity = 5%

[gates]
lost = 0
redundancy <= 0.3
latency_p99 <= 80
)";

// The same, and some relays alter what they pass on.
inline constexpr std::string_view filters_liars = R"(
about = "events are cut out of their batches, and some relays alter them"
peers = 60
joining = 5s
duration = 40s
quiet = 40s
check_every = 400

[network]
delay = 10ms .. 30ms
forge = 30%

[topic t]
members = all
publishers = 2
rate = 4/s
batch = 4
publish = 15s .. 38s
selectivity = 20%
)";

// Members change their minds while much is published.
inline constexpr std::string_view refilters = R"(
about = "filters change, and events are on their way meanwhile"
peers = 24
joining = 5s
duration = 60s
quiet = 20s
check_every = 24

[network]
delay = 10ms .. 100ms

[topic t]
members = all
publishers = 2
rate = 25/s
publish = 15s .. 55s
selectivity = 10%

[timeline]
each 4s from 18s to 54s refilter 1

[gates]
lost = 0
)";

// Frames vanish as no TCP loses them: who misses what was its own finds out.
inline constexpr std::string_view filters_vanishing = R"(
about = "one frame with events in ten vanishes, and each event is for one in ten"
peers = 24
joining = 5s
duration = 60s
quiet = 60s
check_every = 24

[network]
delay = 10ms .. 30ms
vanish = 10%

[topic t]
members = all
publishers = 1
rate = 4/s
publish = 20s .. 55s
selectivity = 10%

[gates]
lost = 0
)";

// Publishers die, and some of those that wanted their last events have them.
inline constexpr std::string_view filters_crash = R"(
about = "publishers die while frames vanish, and nobody takes everything"
peers = 32
joining = 5s
duration = 60s
quiet = 100s
check_every = 32

[network]
delay = 10ms .. 30ms
vanish = 20%

[topic t]
members = all
publishers = 12
rate = 2/s
publish = 15s .. 55s
selectivity = 12%

[timeline]
each 60s from 18s to 50s crash 1 silent
)";

// The same, and some take everything: those answer for the dead, if they know.
inline constexpr std::string_view filters_heirs = R"(
about = "publishers die while frames vanish, and some members take everything"
peers = 32
joining = 5s
duration = 60s
quiet = 100s
check_every = 32

[network]
delay = 10ms .. 30ms
vanish = 20%

[topic t]
members = all
publishers = 12
rate = 2/s
publish = 15s .. 55s
selectivity = 12%
filtered = 80%

[timeline]
each 60s from 18s to 50s crash 1 silent
each 30s from 18s to 50s refilter 1
)";

// What they left is handed out again before the halves meet.
inline constexpr std::string_view filters_apart = R"(
about = "publishers die inside a partition, and nobody takes everything"
peers = 32
joining = 5s
duration = 45s
quiet = 100s
check_every = 32

[topic t]
members = all
publishers = 12
rate = 2/s
publish = 15s .. 30s
selectivity = 12%

[timeline]
at 20s partition 40% for 20s
at 25s crash 30%
)";

// Some are away for longer than caches hold, and replicas keep the topic.
inline constexpr std::string_view filters_disk = R"(
about = "members with filters are cut off for more than a minute, of a topic on disk"
peers = 20
joining = 3s
duration = 110s
quiet = 60s
grace = 100s
stores = 5
check_every = 10

[network]
delay = 10ms .. 30ms

[topic t]
durability = disk
replicas = 3
members = all
publishers = 2
rate = 10/s
payload = 100
publish = 8s .. 105s
selectivity = 10%

[timeline]
at 20s partition 20% for 75s

[gates]
lost = 0
)";

// Events for one member, for any one, and for those that say the right thing, among events for all.
inline constexpr std::string_view targets = R"(
about = "most events are for some members only, who say something else now and then"
peers = 24
joining = 5s
duration = 60s
quiet = 40s
check_every = 24

[network]
delay = 10ms .. 50ms

[topic t]
members = all
publishers = 3
rate = 20/s
publish = 15s .. 55s
aimed = 80%

[timeline]
every 3s from 16s to 55s change 20%
every 10s from 25s to 45s crash 3 silent spare-publishers

[gates]
lost = 0
)";

// A publisher believes that everybody else is gone, and publishes on.
inline constexpr std::string_view filters_alone = R"(
about = "each is cut off from all others for a while, and publishes what some of them want"
peers = 8
joining = 2s
duration = 120s
quiet = 40s
check_every = 8

[network]
delay = 10ms .. 30ms

[topic t]
members = all
publishers = all
rate = 1/s
publish = 10s .. 110s
selectivity = 12%

[timeline]
at 15s partition 1 for 40s
at 80s partition 1 for 30s
)";

// Everybody has news for everybody.
inline constexpr std::string_view rush = R"(
peers = 200
joining = 2s
duration = 25s
quiet = 20s
check_every = 0

[topic t]
members = all
publishers = 1
publish = 12s .. 25s
selectivity = 5%

[timeline]
each 1s from 15s to 25s refilter 1

[gates]
frames <= 300000
)";

}  // namespace boato::sim::filter_scenes
