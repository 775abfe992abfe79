// SPDX-License-Identifier: Apache-2.0
// The text forms of numbers, durations, sizes, times and lists. Every entry point uses these parsers.
// A parser returns nothing unless the whole text has an exact value in its result type.
#pragma once

#include <boato/types.hpp>

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace boato {

// "250ms", "1.5h", "1h30m", "20 min". A unit is required.
[[nodiscard]] std::optional<Duration> parse_duration(std::string_view text);
// "512B", "64 MiB", "1.5GB". A unit is required.
[[nodiscard]] std::optional<std::uint64_t> parse_size(std::string_view text);
[[nodiscard]] std::optional<std::uint64_t> parse_count(std::string_view text);  // decimal digits only
[[nodiscard]] std::optional<std::int64_t> parse_integer(std::string_view text);
[[nodiscard]] std::optional<double> parse_number(std::string_view text);  // finite
// RFC 3339. The seconds, the whole time of day and the offset are optional; the default offset is UTC.
// A fraction of a microsecond is rounded up.
[[nodiscard]] std::optional<WallTime> parse_wall_time(std::string_view text);
// Splits at commas, and drops the blanks around the items and the empty items.
[[nodiscard]] std::vector<std::string> parse_list(std::string_view text);

// In the largest unit that leaves no remainder: "90s", "10m", "250ms".
[[nodiscard]] std::string to_text(Duration duration);
[[nodiscard]] std::string size_text(std::uint64_t bytes);
// 2026-01-31T12:34:56.123456Z
[[nodiscard]] std::string to_text(WallTime time);

// A timeout that can be added to any clock without overflow. Longer ones mean "for ever" all the same.
[[nodiscard]] constexpr Duration bounded(Duration timeout) {
  return std::clamp<Duration>(timeout, Duration{0}, std::chrono::hours{24 * 365 * 100});
}

}  // namespace boato
