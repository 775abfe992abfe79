// SPDX-License-Identifier: Apache-2.0
// What CacheTrimmer knows of one topic.
#pragma once

#include "overlay/base/strong.hpp"

#include <map>

namespace boato {

struct Stability {
  std::size_t unreported_bytes = 0;  // received since the last RECEIVED
  std::map<PeerId, Seq> received;    // of the own stream, by member
  Seq stable;                        // of the own stream
  std::map<PeerId, Time> starting;   // peers that have asked for start positions, and when
};

}  // namespace boato
