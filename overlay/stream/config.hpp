// SPDX-License-Identifier: Apache-2.0
// The limits of a topic's stream set and of the peer's event cache.
#pragma once

#include <boato/types.hpp>

#include <chrono>
#include <cstddef>

namespace boato {

struct StreamSetConfig {
  std::size_t streams_max = 65'536;  // x 150 B = 10 MiB a topic
  std::size_t unnamed_max = 65'536;  // Of them known by tag only, as all are at a new subscriber.
  std::size_t heard_max = 4'096;     // x 136 B: tags a neighbour told of, no batch seen yet
  // So many finished streams stay in the set after their events have expired. A member that was away for
  // longer than the retention learns from them that it has missed events.
  std::size_t expired_kept = 256;
  std::size_t tombstones_kept = 8'192;   // x 32 B; further ones are dropped once nobody mentions them
  std::size_t tombstones_max = 262'144;  // x 32 B = 8 MiB a topic
  // A disk topic keeps so many ended streams in memory. The others go to its list, `ended_at_once` at a time.
  std::size_t ended_kept = 256, ended_at_once = 256;
};

struct EventCacheConfig {
  Duration age_max = std::chrono::seconds{60};
  std::size_t bytes_max = std::size_t{64} << 20;
  std::size_t batches_max = 262'144;                  // x 80 B = 20 MiB of our own beside the bytes
  std::size_t spare_bytes = std::size_t{2} << 20;     // up to this size, it also keeps what every member has
  std::size_t report_bytes = std::size_t{512} << 10;  // between two reports of a member's progress
};

}  // namespace boato
