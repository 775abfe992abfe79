// SPDX-License-Identifier: Apache-2.0
// The bytes of the batches that other peers have sent to this one in a topic, duplicates included.
#pragma once

#include "overlay/effects/link_table.hpp"

#include <cstdint>

namespace boato {

struct ReceivedBytes {
  std::uint64_t all = 0, from_other_sites = 0;

  void count(const LinkInfo& from, std::size_t bytes) {
    if (from.id == LinkId{}) return;
    all += bytes;
    from_other_sites += from.other_site ? bytes : 0;
  }
};

}  // namespace boato
