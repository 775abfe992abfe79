// SPDX-License-Identifier: Apache-2.0
// Small worlds for planted faults of causal order (fault_scenes.hpp).
#pragma once

#include <string_view>

namespace boato::sim::causal_scenes {

// Near and far peers, so that answers overtake their questions, and frames that vanish.
inline constexpr std::string_view causal = R"(
peers = 24
joining = 3s
duration = 50s
quiet = 100s
check_every = 1

[network]
delay = 5ms .. 300ms
vanish = 2%

[topic t]
order = causal
members = all
publishers = 8
rate = 2/s
payload = 50
publish = 12s .. 45s

[timeline]
at 20s join 2
at 25s crash 10% spare-publishers
at 30s subscribe 20% topic t
at 35s crash 2 silent

[gates]
cause_bytes <= 60
)";

// Members that come while others answer each other.
inline constexpr std::string_view joiners = R"(
peers = 14
joining = 2s
duration = 70s
quiet = 75s
check_every = 4

[network]
delay = 5ms .. 200ms
loss = 3%

[topic t]
order = causal
members = all
publishers = 8
rate = 10/s
payload = 100
publish = 8s .. 60s

[timeline]
every 3s from 15s to 60s join 1
)";

// The same where nothing is repaired.
inline constexpr std::string_view causal_unreliable = R"(
peers = 24
joining = 3s
duration = 50s
quiet = 20s
check_every = 1

[network]
delay = 5ms .. 150ms
vanish = 5%

[topic t]
reliability = unreliable
order = causal
members = all
publishers = 8
rate = 4/s
payload = 50
publish = 12s .. 45s
)";

// Members read two topics of one domain, and publish in one what follows from the other.
inline constexpr std::string_view domains = R"(
peers = 16
joining = 3s
duration = 50s
quiet = 60s
check_every = 1

[network]
delay = 5ms .. 300ms

[topic t]
domain = true
copies = 2
order = causal
members = all
publishers = 4
rate = 2/s
payload = 50
publish = 15s .. 45s

[gates]
lost = 0
)";

}  // namespace boato::sim::causal_scenes
