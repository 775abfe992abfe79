// SPDX-License-Identifier: Apache-2.0
// Whom among the members of its topic an event is for, if it is not for all. Stands among the event's extras
// (id 4) and is signed with them; the event's flags say that it is there, so that others need not look.
//   | 1 | key 32 | ...     the member with the first key. Up to two more are next in turn if it does not take
//   the
//                          event: it is then published anew for them
//   | 2 | predicate        all members whose attributes it takes (overlay/interest), in canonical form
// Knows no members and no predicates.
#pragma once

#include "overlay/base/strong.hpp"

#include <cstddef>
#include <cstdint>
#include <span>
#include <string_view>

namespace boato::wire {

struct BatchView;
struct EventView;

enum EventFlags : std::uint32_t {
  event_for_some = 1,        // it has a target
  event_with_condition = 2,  // it has a condition (condition.hpp)
  event_with_topic = 4,      // it says of which topic it is (event_topic.hpp)
  event_expects_key = 8,     // Events with other keys need not break its condition.
};

inline constexpr std::size_t target_keys_max = 3;
inline constexpr std::size_t target_where_bytes_max = 256;
inline constexpr std::size_t target_bytes_max = 1 + target_where_bytes_max;

// Either keys, one at least, or a predicate.
struct Target {
  Bytes keys;              // 32 bytes each
  std::string_view where;  // empty: keys
  [[nodiscard]] std::size_t count() const { return keys.size() / 32; }
  [[nodiscard]] PeerId key(std::size_t i) const;
};

// False: malformed. Views into `bytes`.
[[nodiscard]] bool parse_target(Bytes bytes, Target& target);
// Into `room`, of which target_bytes_max are always enough. Within the limits above (checked).
[[nodiscard]] Bytes encode_target(std::span<const PeerId> keys, std::span<std::byte> room);
[[nodiscard]] Bytes encode_target(std::string_view where, std::span<std::byte> room);

// As it stands in the event; empty: it is for everybody. Extras that are malformed have none: no receiver
// takes such an event.
[[nodiscard]] Bytes target_of(const EventView& event);
// The target of the first event, which all events of a batch for one member share. Empty if it has none.
[[nodiscard]] Target target_of_batch(const BatchView& batch);
// Whether every event of a batch that parses has a target; and whether its first one has, at hardly any cost.
[[nodiscard]] bool all_for_some(const BatchView& batch);
[[nodiscard]] bool begins_for_some(Bytes batch);

}  // namespace boato::wire
