// SPDX-License-Identifier: Apache-2.0
// Approximate amounts for people. units.hpp has the exact forms, which can be parsed again.
#pragma once

#include <boato/types.hpp>

#include <array>
#include <chrono>
#include <cstdint>
#include <cstdio>
#include <string>

namespace boato {

[[nodiscard]] inline std::string rounded_size(std::uint64_t bytes) {
  if (bytes < 1024) return std::to_string(bytes) + " B";
  constexpr std::array units{"KiB", "MiB", "GiB", "TiB"};
  double size = static_cast<double>(bytes) / 1024;
  std::size_t unit = 0;
  for (; size >= 1024 && unit + 1 < units.size(); ++unit) size /= 1024;
  std::array<char, 32> text{};
  std::snprintf(text.data(), text.size(), "%.1f %s", size, units[unit]);
  return text.data();
}

// The two largest units, such as "3h 12m".
[[nodiscard]] inline std::string rounded_duration(std::uint64_t seconds) {
  const std::uint64_t minutes = seconds / 60, hours = minutes / 60, days = hours / 24;
  if (days > 0) return std::to_string(days) + "d " + std::to_string(hours % 24) + "h";
  if (hours > 0) return std::to_string(hours) + "h " + std::to_string(minutes % 60) + "m";
  if (minutes > 0) return std::to_string(minutes) + "m " + std::to_string(seconds % 60) + "s";
  return std::to_string(seconds) + "s";
}

[[nodiscard]] inline std::string rate_text(double bytes_per_s) {
  constexpr double largest = 1e18;
  return rounded_size(static_cast<std::uint64_t>(bytes_per_s < largest ? bytes_per_s : largest)) + "/s";
}

// "0.4 ms"
[[nodiscard]] inline std::string round_trip_text(Duration time) {
  std::array<char, 32> text{};
  std::snprintf(text.data(), text.size(), "%.1f ms", std::chrono::duration<double, std::milli>{time}.count());
  return text.data();
}

// As rounded_duration(), but a span below one second is given in milliseconds.
[[nodiscard]] inline std::string span_text(Duration span) {
  if (span < std::chrono::seconds{1}) return std::to_string(span / std::chrono::milliseconds{1}) + "ms";
  return rounded_duration(static_cast<std::uint64_t>(span / std::chrono::seconds{1}));
}

}  // namespace boato
