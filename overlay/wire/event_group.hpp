// SPDX-License-Identifier: Apache-2.0
// Consecutive events of one stream that get adjacent numbers in a total order, or none. The first of them
// describes the group in its extras (id 9): | count u32 | producer u64 | epoch u32 | sequence u64 |
#pragma once

#include <cstdint>

namespace boato::wire {

inline constexpr std::uint32_t group_events_max = 65536;

// The place of a group among those of one producer, which may publish through any peer.
struct ProducerMark {
  std::uint64_t id = 0;  // 0: the group has no producer, and is never a duplicate
  std::uint32_t epoch = 0;
  std::uint64_t sequence = 0;
  bool operator==(const ProducerMark&) const = default;

  // Sequences are serial numbers (RFC 1982), so they may wrap around.
  [[nodiscard]] bool is_after(const ProducerMark& other) const {
    return epoch != other.epoch ? epoch > other.epoch
                                : static_cast<std::int64_t>(sequence - other.sequence) > 0;
  }
};

struct EventGroup {
  std::uint32_t count = 0;  // 0: there is no group
  ProducerMark producer{};
  bool operator==(const EventGroup&) const = default;
};

}  // namespace boato::wire
