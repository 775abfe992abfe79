// SPDX-License-Identifier: Apache-2.0
// The timers and limits of a peer's queues.
#pragma once

#include "overlay/base/strong.hpp"

#include <chrono>
#include <cstddef>
#include <cstdint>

namespace boato::queue {

struct Config {
  Duration repeat_after = std::chrono::milliseconds{400};  // Then a follower repeats a duty without effect.
  Duration look_again_after = std::chrono::milliseconds{200};
  Duration hello_every = std::chrono::milliseconds{500};
  // A client that only waits for messages doubles the time between its hellos up to this.
  Duration hello_every_max = std::chrono::minutes{2};
  Duration silence_max =
      std::chrono::milliseconds{1500};            // of a keeper; a client may be silent twice as long
  Duration gone_after = std::chrono::seconds{1};  // without a link and a roster entry
  Duration once_for = std::chrono::minutes{10};
  Duration salvage_after = std::chrono::seconds{10};
  std::uint64_t checkpoint_bytes = std::uint64_t{4} << 20;         // what a checkpoint must free at least
  std::uint64_t eager_checkpoint_bytes = std::uint64_t{64} << 10;  // in an idle or nearly full queue
  std::uint64_t tail_events = 64;  // a starting keeper searches so many for a checkpoint first
  std::size_t checkpoint_part_bytes = std::size_t{256} << 10;
  std::size_t state_entries_max = 1'000'000;
};

}  // namespace boato::queue
