// SPDX-License-Identifier: Apache-2.0
// How much room the device of the data folder has, and when that is too little for new events.
#pragma once

#include <sys/statvfs.h>

#include <algorithm>
#include <cstdint>
#include <functional>
#include <string>

namespace boato {

struct Space {
  std::uint64_t free = 0;   // for this user
  std::uint64_t total = 0;  // 0: not known, so never too little
};

struct SpaceLimits {
  std::uint64_t free_min = std::uint64_t{256} << 20;
  unsigned used_max_percent = 90;
  // Held back in a file of its own, and let go when a write finds no room: promises, configurations and
  // cursors go in there. Others may fill the device at any time.
  std::uint64_t reserve = std::uint64_t{64} << 20;

  [[nodiscard]] bool too_little(const Space& space) const {
    return space.total > 0 &&
           (space.free < free_min || space.free < space.total / 100 * (100 - used_max_percent));
  }
  // True while there is still room for free_min more bytes before too_little().
  [[nodiscard]] bool scarce(Space space) const {
    space.free -= std::min(space.free, free_min);
    return too_little(space);
  }
};

// Asked before each commit; tests say what it answers.
using SpaceProbe = std::function<Space()>;
[[nodiscard]] Space space_of(const std::string& folder);
// Blocks that the file system reserves for others count neither as used nor as free, as in df.
[[nodiscard]] Space space_of(const struct statvfs& info);

}  // namespace boato
