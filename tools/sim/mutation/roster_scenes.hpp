// SPDX-License-Identifier: Apache-2.0
// Small worlds for planted faults (fault_scenes.hpp): who is taken for a member, and who for gone.
#pragma once

#include <string_view>

namespace boato::sim::roster_scenes {

// Two halves do not see each other until each has forgotten its links with the other.
inline constexpr std::string_view split = R"(
about = "a partition of a minute and more"
peers = 32
joining = 5s
duration = 100s
quiet = 25s
check_every = 1

[network]
delay = 10ms .. 30ms

[topic t]
members = 1
publishers = 1
rate = 1/s
publish = 20s .. 90s

[timeline]
at 20s partition 50% for 75s
)";

// Goodbyes travel at once, not only when rosters are compared.
inline constexpr std::string_view late_leave = R"(
about = "some leave just before the end"
peers = 24
joining = 5s
duration = 60s
quiet = 3s
check_every = 1

[network]
delay = 10ms .. 30ms

[topic t]
members = all
publishers = 2
rate = 5/s
publish = 20s .. 55s

[timeline]
at 57s leave 1 spare-publishers
at 58s leave 1 spare-publishers
)";

// Members are silent for so long that others accuse them, and live.
inline constexpr std::string_view false_alarm = R"(
about = "members pause for some seconds"
peers = 24
joining = 5s
duration = 60s
quiet = 40s
check_every = 1

[network]
delay = 10ms .. 30ms

[topic t]
members = all
publishers = 2
rate = 5/s
publish = 20s .. 55s

[timeline]
at 25s pause 2 for 7s
at 35s pause 2 for 7s
at 45s pause 2 for 7s
)";

// A silence that others would have seen through by asking makes nobody dead.
inline constexpr std::string_view short_pauses = R"(
about = "some pause for a moment, again and again, under a steady flow"
peers = 32
joining = 5s
duration = 60s
quiet = 30s
check_every = 1

[network]
delay = 10ms .. 30ms

[topic t]
members = all
publishers = 2
rate = 10/s
publish = 20s .. 55s

[timeline]
every 6s from 25s to 43s pause 30% for 1400ms

[gates]
gone = 0
)";

// What is told while most relays are dead, and nobody knows, reaches few.
inline constexpr std::string_view lone_witness = R"(
about = "nine in ten die at once: some dead have one living neighbour only"
peers = 400
joining = 5s
duration = 30s
quiet = 60s
check_every = 0

[network]
delay = 10ms .. 50ms

[topic t]
members = all
publishers = 0

[timeline]
at 20s crash 90% silent
)";

// Dozens miss each of the dead; three signatures of 200 B are what all have to hear.
inline constexpr std::string_view jury = R"(
peers = 150
joining = 2s
duration = 50s
quiet = 20s
idle = 20s .. 50s
check_every = 64

[topic t]
members = all
publishers = 0

[timeline]
every 5s from 21s to 42s crash 1

[gates]
roster_change_bytes <= 1000
)";

// Whole runs of the ring lie between two of the living.
inline constexpr std::string_view run_of_dead = R"(
about = "nineteen in twenty die at once: most dead have no living neighbour"
peers = 600
joining = 5s
duration = 30s
quiet = 70s
check_every = 0

[network]
delay = 10ms .. 50ms

[topic t]
members = all
publishers = 0

[timeline]
at 20s crash 95% silent
)";

// A spread goes by relays that die with it, and nothing else is heard for long.
inline constexpr std::string_view news_in_storm = R"(
about = "all return as others, some of them die at once, and then it is quiet"
peers = 100
joining = 5s
duration = 60s
quiet = 60s
check_every = 0

[network]
delay = 10ms .. 50ms

[topic t]
members = all
publishers = 0

[timeline]
at 40s crash 20% silent
at 41s restart 100% lost
at 45s crash 20%
at 46s restart 100% lost
)";

// Over before it began: the answer to joining meets one that has left.
inline constexpr std::string_view quick_leave = R"(
about = "half of all leave a topic again within the round trip of joining it"
peers = 40
joining = 5s
duration = 60s
quiet = 60s
check_every = 1

[network]
delay = 150ms .. 250ms

[topic t]
members = 50%
publishers = 0

[timeline]
at 20s subscribe 100% topic t
at 20.25s unsubscribe 40% topic t
at 30s subscribe 100% topic t
at 30.25s unsubscribe 40% topic t
at 40s subscribe 100% topic t
at 40.25s unsubscribe 40% topic t
)";

}  // namespace boato::sim::roster_scenes
