// SPDX-License-Identifier: Apache-2.0
// The results of testing a peer's direct links with large frames.
#pragma once

#include <boato/types.hpp>

#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

namespace boato {

class Peer;

struct PathResult {
  enum class Outcome : std::uint8_t {
    unfinished,
    passed,
    unsupported,  // The peer runs release 0.4.0 or older.
    silent,       // The peer did not answer a small frame either.
    lost_outbound,
    lost_inbound,
    small_segments,  // Large frames pass since the connection was dialled with a small segment size.
  };
  PeerId peer{};
  std::string name, address;
  Outcome outcome{};
};

struct PathReport {
  std::vector<PathResult> results;
  std::size_t left_out = 0;  // links beyond the limit of one test
  bool is_running = false;
};

// Blocks for about three round trips on sound paths, and for at most 20 s.
[[nodiscard]] PathReport test_paths(Peer& peer);

}  // namespace boato
