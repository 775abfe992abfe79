// SPDX-License-Identifier: Apache-2.0
// What a grant permits.
#pragma once

#include <array>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace boato {

enum class Right : std::uint8_t { publish, subscribe, administer };

// Whether the granted pattern matches the name, or every name that the wanted pattern matches. Unlike in a
// subscription, a wildcard also matches the first level "boato".
[[nodiscard]] bool pattern_covers(std::string_view granted, std::string_view wanted);

// The pattern of the names that both match. Empty if there are none.
[[nodiscard]] std::optional<std::string> common_pattern(std::string_view one, std::string_view other);

struct Rights {
  std::array<std::vector<std::string>, 3> patterns;  // by Right
  std::uint64_t expires_us = 0;

  [[nodiscard]] const std::vector<std::string>& of(Right right) const {
    return patterns.at(static_cast<std::size_t>(right));
  }
  // It ignores the expiry.
  [[nodiscard]] bool covers(Right right, std::string_view wanted) const;
  // Whether some name of the pattern may be published or subscribed to. It ignores the expiry.
  [[nodiscard]] bool overlaps(std::string_view pattern) const;
  // Each pattern is followed by a line feed.
  [[nodiscard]] std::string lines_of(Right right) const;
};

// Reads the results of lines_of(). Empty if one of them is malformed.
[[nodiscard]] std::optional<Rights> read_rights(const std::array<std::string_view, 3>& lines,
                                                std::uint64_t expires_us);

}  // namespace boato
