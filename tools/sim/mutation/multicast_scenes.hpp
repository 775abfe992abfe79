// SPDX-License-Identifier: Apache-2.0
// Small worlds for planted faults (fault_scenes.hpp): trees, takeover, caches and repair.
#pragma once

#include <string_view>

namespace boato::sim::multicast_scenes {

// Nothing goes wrong: the tree alone hands out everything, once, and nobody takes over or asks.
inline constexpr std::string_view calm = R"(
about = "a steady flow in a calm world"
peers = 24
joining = 5s
duration = 60s
quiet = 20s
check_every = 1

[network]
delay = 10ms .. 30ms

[topic t]
members = all
publishers = 2
rate = 5/s
publish = 20s .. 55s

[gates]
redundancy <= 0.02
takeovers = 0
pulls <= 5
latency_worst <= 500
)";

// Members die without a word while events flow: others take over what was theirs.
inline constexpr std::string_view dying_relays = R"(
about = "relays die silently under a steady flow"
peers = 32
joining = 5s
duration = 60s
quiet = 100s
check_every = 1

[network]
delay = 10ms .. 30ms

[topic t]
members = all
publishers = 2
rate = 10/s
publish = 20s .. 55s

[timeline]
at 25s crash 3 silent spare-publishers
at 35s crash 3 silent spare-publishers
at 45s crash 3 silent spare-publishers

[gates]
takeovers >= 1
lost = 0
)";

// Frames vanish as no TCP loses them: the mesh tells of it at once, and questions are asked again.
inline constexpr std::string_view vanishing = R"(
about = "one frame with events in ten vanishes"
peers = 24
joining = 5s
duration = 60s
quiet = 100s
check_every = 1

[network]
delay = 10ms .. 30ms
vanish = 10%

[topic t]
members = all
publishers = 1
rate = 0.5/s
publish = 20s .. 55s

[gates]
lost = 0
latency_worst <= 2500
)";

// A hop takes a third of a second, and nothing is amiss.
inline constexpr std::string_view bulky = R"(
about = "events of a megabyte over links of 100 Mbit/s"
peers = 40
joining = 5s
duration = 55s
quiet = 20s
check_every = 16

[network]
bandwidth = 12MiB/s

[topic t]
members = all
publishers = 1
rate = 0.08/s
payload = 1000000
publish = 25s .. 55s

[gates]
lost = 0
redundancy <= 0.02
takeovers = 0
)";

// More than a cache may hold.
inline constexpr std::string_view heavy = R"(
about = "large events, fast"
peers = 3
joining = 5s
duration = 60s
quiet = 20s
check_every = 64

[network]
delay = 10ms .. 30ms

[topic t]
members = all
publishers = 1
rate = 40/s
payload = 60000
publish = 10s .. 55s
)";

// Everybody publishes and starts anew again and again, while one is away and remembers old lives.
inline constexpr std::string_view many_lives = R"(
about = "many incarnations of each"
peers = 6
joining = 5s
duration = 75s
quiet = 20s
check_every = 1

[network]
delay = 10ms .. 30ms

[topic t]
members = all
publishers = all
rate = 2/s
publish = 10s .. 70s

[timeline]
at 14s partition 1 for 45s
every 3s from 15s to 60s crash 40%
every 3s from 16s to 62s restart 100%
)";

// For longer than caches hold what nobody retains. Some have filters, and one topic is causal.
inline constexpr std::string_view long_apart = R"(
about = "halves are apart for four minutes while both publish"
peers = 16
joining = 5s
duration = 290s
quiet = 100s
check_every = 16
grace = 300s

[topic plain]
members = all
publishers = 4
rate = 0.2/s
publish = 20s .. 280s

[topic causal]
members = all
publishers = 6
rate = 0.05/s
publish = 20s .. 280s
order = causal

[topic filtered]
members = all
publishers = 4
rate = 0.5/s
publish = 20s .. 280s
selectivity = 10%

[timeline]
at 30s partition 50% for 240s

[gates]
lost = 0
gaps = 0
)";

// So many frames vanish that who is cut off, or stopped, misses something just then, and knows it.
inline constexpr std::string_view long_alone = R"(
about = "members that were repairing are away for two minutes"
peers = 12
joining = 5s
duration = 160s
quiet = 100s
check_every = 16

[topic t]
members = all
publishers = 2
rate = 20/s
publish = 20s .. 31s

[timeline]
at 28s vanish 50% for 2s
at 30s partition 1 spare-publishers for 120s
at 30s pause 1 spare-publishers for 120s

[gates]
lost = 0
gaps = 0
)";

// Who begins alone is told of no stream. It hears of them later, when no cache holds anything of them.
inline constexpr std::string_view too_late = R"(
about = "a member starts cut off, long after the last event"
peers = 5
joining = 5s
duration = 500s
quiet = 60s
check_every = 16

[topic t]
members = all
publishers = 4
rate = 1/s
publish = 20s .. 25s
retain = 1s

[timeline]
at 150s crash 1 spare-publishers
at 151s restart 100% lost
at 151s partition 1 spare-publishers for 20s

[gates]
lost = 0
gaps = 0
pulls <= 40
)";

// Nothing repairs an unreliable topic: what is lost is told, and what is late is not delivered.
inline constexpr std::string_view unreliable = R"(
about = "an unreliable topic that loses frames"
peers = 24
joining = 5s
duration = 60s
quiet = 20s
check_every = 1

[network]
delay = 10ms .. 200ms
jitter = 400ms
vanish = 5%

[topic t]
members = all
publishers = 2
rate = 20/s
publish = 20s .. 55s
reliability = unreliable
)";

// Survivors of a mass death ask urgently.
inline constexpr std::string_view mass_crash = R"(
about = "most die at once, several times"
peers = 32
joining = 5s
duration = 60s
quiet = 100s
check_every = 1

[network]
delay = 10ms .. 30ms

[topic t]
members = all
publishers = 2
rate = 1/s
publish = 15s .. 55s

[timeline]
at 20s crash 60% silent
at 25s restart 100%
at 35s crash 60% silent
at 40s restart 100%
at 50s crash 60% silent
)";

// A question from before a pause is answered after it: that was no round trip.
inline constexpr std::string_view late_answers = R"(
about = "links made before long pauses, to peers that die after them"
peers = 24
joining = 5s
duration = 70s
quiet = 40s
check_every = 1

[network]
delay = 10ms .. 50ms

[topic t]
members = all
publishers = 0

[timeline]
at 4s pause 30% for 20s
at 5s pause 30% for 20s
at 30s crash 30% silent
at 35s restart 100% lost
at 35.02s pause 40% for 20s
at 62s crash 40% silent
)";

// What a relay alters is not believed.
inline constexpr std::string_view liars = R"(
about = "some relays alter what they pass on"
peers = 24
joining = 5s
duration = 60s
quiet = 20s
check_every = 1

[network]
delay = 10ms .. 30ms
forge = 1%

[topic t]
members = all
publishers = 2
rate = 5/s
publish = 20s .. 55s
)";

}  // namespace boato::sim::multicast_scenes
