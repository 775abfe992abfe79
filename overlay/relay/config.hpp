// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstddef>

namespace boato {

// What relaying may cost this peer.
struct RelayConfig {
  bool enabled = true;              // the host sets wire::flag_relay
  bool punches = true;              // tries direct connections through NATs
  std::size_t circuits_max = 1024;  // carried for one linked peer
  std::size_t buffer_bytes_max = std::size_t{32}
                                 << 20;            // received from one linked peer and not yet forwarded
  std::size_t bytes_per_s = std::size_t{1} << 30;  // forwarded for one linked peer
  std::size_t all_buffer_bytes_max = std::size_t{64} << 20;  // of all peers; above it no window grows
  std::size_t relayed_links_max = 1024;                      // circuits that end here
};

}  // namespace boato
