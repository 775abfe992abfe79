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
  std::size_t rules_max = 32'768;  // x 2 KiB at most
  Duration first_ban = std::chrono::minutes{1};
  // Of one publisher. Receivers accept twice as much, which allows for bursts and duplicates.
  std::uint64_t publisher_events_per_s = 20'000'000;
  std::uint64_t publisher_bytes_per_s = std::uint64_t{16} << 30;
};

}  // namespace boato
