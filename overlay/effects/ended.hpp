// SPDX-License-Identifier: Apache-2.0
// The list of the ended streams of a disk topic, as a store keeps it (docs/design/ended.md).
#pragma once

#include <boato/types.hpp>

#include "overlay/base/strong.hpp"

#include <cstddef>
#include <cstdint>
#include <vector>

namespace boato {

// The upper half of a position rises with the configuration, and the lower half counts the entries.
using ListPosition = std::uint64_t;
inline constexpr ListPosition list_position_max = (std::uint64_t{1} << 63) - 1;
inline constexpr std::size_t list_page_entries = 512;

[[nodiscard]] constexpr std::uint32_t entries_between(ListPosition from, ListPosition to) {
  return static_cast<std::uint32_t>(to - from);
}

// All replicas have stored the stream up to `last`, and voters give those events no further numbers.
struct EndedEntry {
  ListPosition position = 0;
  StreamTag tag;
  PeerId publisher;
  Incarnation incarnation;
  Seq last;
  Seq floor{}, held{};  // A read adds the present state of the stream.
};

struct EndedQuery {
  enum class Purpose : std::uint8_t { page, history, sweep, find, load };

  Purpose purpose{};
  ListPosition position = 0;
  std::vector<StreamTag> tags{};

  // True: it asks for the newest entry of each tag up to the position. False: for the page after it.
  [[nodiscard]] bool is_by_tag() const { return purpose >= Purpose::find; }
};

struct EndedAnswer {
  std::vector<EndedEntry> entries{};
  ListPosition first = 0;    // of the whole list
  std::uint64_t events = 0;  // of the whole topic
};

}  // namespace boato
