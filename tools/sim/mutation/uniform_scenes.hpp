// SPDX-License-Identifier: Apache-2.0
// Small worlds for planted faults of uniform topics (fault_scenes.hpp).
#pragma once

#include <string_view>

namespace boato::sim::uniform_scenes {

// Links are lossy and end, and whoever is the first to be handed an event dies, again and again.
inline constexpr std::string_view uniform = R"(
peers = 12
joining = 2s
duration = 60s
quiet = 100s
check_every = 4

[network]
delay = 10ms .. 60ms
loss = 2%

[topic t]
reliability = uniform
order = none
replicas = 5
members = all
publishers = 3
rate = 10/s
payload = 100
publish = 10s .. 50s

[timeline]
every 5s from 14s to 49s crash-reader 1
every 5s from 16s to 51s restart all
at 22s cut 50%
at 32s partition 30% for 5s
)";

// Members come while the last events of short-lived publishers are being decided.
inline constexpr std::string_view uniform_joiners = R"(
peers = 12
joining = 2s
duration = 60s
quiet = 100s
check_every = 4

[network]
delay = 100ms .. 300ms

[topic t]
reliability = uniform
order = causal
replicas = 3
members = all
publishers = 4
rate = 2/s
payload = 100
publish = 10s .. 50s

[timeline]
every 2s from 12s to 48s join 1
every 6s from 13s to 49s leave 1
)";

}  // namespace boato::sim::uniform_scenes
