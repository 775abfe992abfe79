// SPDX-License-Identifier: Apache-2.0
// The authority and the limits of access control.
#pragma once

#include "overlay/base/strong.hpp"

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <optional>

namespace boato {

struct AccessConfig {
  // If it is set, only its rules count, and a peer has only the rights of its grant.
  std::optional<PeerId> authority;
  std::size_t rules_max = 250'000;
  Duration keep_expired = std::chrono::hours{24 * 30};  // An expired grant can be renewed for so long.
  std::size_t tickets_max = 250'000;
  std::size_t ticket_topics_max = 1000;  // that one holder uses at a time
  Duration first_ban = std::chrono::minutes{1};
  // Of one publisher. Receivers accept twice as much, which allows for bursts and duplicates.
  std::uint64_t publisher_events_per_s = 20'000'000;
  std::uint64_t publisher_bytes_per_s = std::uint64_t{16} << 30;
};

}  // namespace boato
