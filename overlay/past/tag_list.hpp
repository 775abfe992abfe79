// SPDX-License-Identifier: Apache-2.0
// The streams whose keys a reader asks for in PAST_ASK. The field must be text, so each tag is in hexadecimal
// and ends with a space.
#pragma once

#include "overlay/effects/past.hpp"
#include "overlay/wire/cursor.hpp"

#include <array>
#include <charconv>
#include <set>
#include <string>
#include <string_view>
#include <vector>

namespace boato {

inline constexpr std::size_t asked_tags_max = wire::string_bytes_max / (2 * sizeof(StreamTag) + 1);

[[nodiscard]] inline std::string pack_tags(const std::set<StreamTag>& tags) {
  std::string packed;
  for (const StreamTag tag : tags) {
    std::array<char, 2 * sizeof tag> digits{};
    packed.append(digits.data(),
                  std::to_chars(digits.data(), digits.data() + digits.size(), tag.raw(), 16).ptr) += ' ';
  }
  return packed;
}

[[nodiscard]] inline std::vector<StreamTag> unpack_tags(std::string_view packed) {
  std::vector<StreamTag> tags;
  for (std::size_t end = packed.find(' '); end != std::string_view::npos && tags.size() < asked_tags_max;
       end = packed.find(' ')) {
    std::uint64_t tag = 0;
    std::from_chars(packed.data(), packed.data() + end, tag, 16);
    tags.emplace_back(tag);
    packed.remove_prefix(end + 1);
  }
  return tags;
}

// In the answer of a replica that forgets expired streams: it does not have this one.
[[nodiscard]] inline StreamSpan unknown_stream(StreamTag tag) { return {{}, Incarnation{tag.raw()}, {}, {}}; }

}  // namespace boato
