// SPDX-License-Identifier: Apache-2.0
// A part of a compacted topic's checkpoint. It holds the events among some numbers that are the newest of
// their keys. Its target is nobody, so subscribers do not see it. Its payload has big-endian numbers:
//   | format u8 = 1 | after u64 | upto u64 | n x (number u64 | publisher 32 | incarnation u64 | seq u64 |
//   event) |
#pragma once

#include <boato/event.hpp>

#include <optional>
#include <vector>

namespace boato {

inline constexpr std::string_view compacted_part_type = "application/vnd.boato.compacted";

// An attribute of a part's event: the number of the newest tombstone that any checkpoint has omitted.
inline constexpr std::string_view purged_attribute = "purged";
// A restore without a checkpoint gives that number to an event of this type, whose target is nobody.
// It needs no endorsement: it can add a gap, but cannot add or hide an event.
inline constexpr std::string_view purged_type = "application/vnd.boato.purged";

struct CompactedPart {
  struct Survivor {
    std::uint64_t number = 0;
    EventId id;
    Bytes event;  // in the format of a batch
  };
  std::uint64_t after = 0, upto = 0;  // it stands for the numbers behind `after`, up to `upto`
  std::vector<Survivor> survivors{};  // by rising number

  // The bytes that a survivor takes in a part.
  [[nodiscard]] static std::size_t size_of(const Survivor& survivor) { return 56 + survivor.event.size(); }
  [[nodiscard]] std::vector<std::byte> encode() const;
  // The result has views into the payload. It is empty if the payload is malformed.
  [[nodiscard]] static std::optional<CompactedPart> decode(Bytes payload);
};

// The encoded target that no member matches.
[[nodiscard]] Bytes target_nobody();

}  // namespace boato
