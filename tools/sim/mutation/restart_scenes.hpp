// SPDX-License-Identifier: Apache-2.0
// Small worlds for planted faults (fault_scenes.hpp): where members begin that come back, what those believe
// that have slept, and whether publishers hear who holds their events.
#pragma once

#include <string_view>

namespace boato::sim::restart_scenes {

// Caches hold 61 s: whoever is owed a stream from an earlier number on is told a gap. Seeds are the contacts.
inline constexpr std::string_view together = R"(
about = "members go down together and come back together, while others publish"
peers = 20
joining = 5s
duration = 130s
quiet = 90s
check_every = 64

[network]
delay = 10ms .. 30ms

[topic t]
members = all
publishers = 3
rate = 5/s
publish = 10s .. 125s
retain = 1s

[timeline]
at 80s crash 3 among-seeds
at 80s crash 30% spare-publishers
at 83s restart 100%
at 95s crash 60% spare-publishers silent
at 99s restart 100%

[gates]
lost = 0
gaps = 0
early <= 1000
)";

// They know only each other for some seconds, so they begin by themselves, and learn later what there was.
inline constexpr std::string_view strangers = R"(
about = "half of the members, all seeds among them, come back as others"
peers = 20
joining = 5s
duration = 130s
quiet = 90s
check_every = 64

[network]
delay = 10ms .. 30ms

[topic t]
members = all
publishers = 3
rate = 5/s
publish = 10s .. 125s
retain = 1s

[timeline]
at 90s crash 3 among-seeds
at 90s crash 50% spare-publishers
at 90.5s restart 100% lost

[gates]
lost = 0
gaps = 0
)";

// Of all who take events nobody is left who knows where streams are, but their publishers. What these publish
// meanwhile is taken by nobody, and brought by repair, which says no TAKEN.
inline constexpr std::string_view readers = R"(
about = "all readers go down together and come back together; publishers, who read nothing, stay"
peers = 12
joining = 5s
duration = 110s
quiet = 90s
check_every = 64

[network]
delay = 10ms .. 30ms

[topic t]
members = 0
publishers = 3
rate = 5/s
publish = 10s .. 105s

[timeline]
at 7s subscribe 3 spare-publishers topic t
at 80s crash 100% spare-publishers
at 82s restart 100%

[gates]
lost = 0
gaps = 0
)";

// Whoever wakes is told by all its neighbours that it is dead.
inline constexpr std::string_view sleepers = R"(
about = "a third sleeps for ten seconds: whom do they believe dead when they wake?"
peers = 32
joining = 5s
duration = 60s
quiet = 30s
check_every = 1
watch_deaths = true

[network]
delay = 10ms .. 50ms

[topic t]
members = all
publishers = 0

[timeline]
at 30s pause 30% for 10s

[gates]
gone_healthy = 0
)";

}  // namespace boato::sim::restart_scenes
