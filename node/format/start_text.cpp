// SPDX-License-Identifier: Apache-2.0
#include "node/format/start_text.hpp"

#include "node/util/text.hpp"
#include "node/util/units.hpp"

#include <array>
#include <charconv>
#include <string>

namespace boato {
namespace {

// Reads digits and the signs between them by a pattern: 9 is a digit, everything else stands for itself.
template <std::size_t n>
bool read_pattern(std::string_view text, std::string_view pattern, std::array<unsigned, n>& numbers) {
  if (text.size() != pattern.size()) return false;
  std::size_t number = 0;
  for (std::size_t i = 0; i < text.size(); ++i) {
    if (pattern[i] != '9') {
      if (text[i] != pattern[i]) return false;
      if (i + 1 < text.size()) ++number;
      continue;
    }
    if (text[i] < '0' || text[i] > '9') return false;
    numbers[number] = numbers[number] * 10 + static_cast<unsigned>(text[i] - '0');
  }
  return true;
}

}  // namespace

std::optional<WallTime> parse_wall_time(std::string_view text) {
  if (!text.empty() && text.back() == 'Z') text.remove_suffix(1);
  std::array<unsigned, 6> at{};
  const bool read = [&] {
    for (const std::string_view pattern : {"9999-99-99", "9999-99-99T99:99", "9999-99-99T99:99:99"}) {
      at = {};
      if (read_pattern(text, pattern, at)) return true;
    }
    return false;
  }();
  const std::chrono::year_month_day day{std::chrono::year{static_cast<int>(at[0])}, std::chrono::month{at[1]},
                                        std::chrono::day{at[2]}};
  if (!read || !day.ok() || at[3] > 23 || at[4] > 59 || at[5] > 59) return std::nullopt;
  return WallTime{std::chrono::sys_days{day}} + std::chrono::hours{at[3]} + std::chrono::minutes{at[4]} +
         std::chrono::seconds{at[5]};
}

Result<Start> parse_start(std::string_view text) {
  if (text.empty() || text == "now") return Start::now();
  if (text == "beginning") return Start::beginning();
  if (text == "last") return Start::last();
  if (text.starts_with("last:")) {
    if (const auto count = parse_count(text.substr(5)); count && *count > 0) return Start::events(*count);
  } else if (text.ends_with("-ago")) {
    if (const auto ago = parse_duration(text.substr(0, text.size() - 4))) return Start::ago(*ago);
  } else if (const auto number = parse_count(text); number && *number > 0) {
    return Start::number(*number);
  } else if (const auto time = parse_wall_time(text)) {
    return Start::time(*time);
  }
  return Error{Errc::bad_config,
               "'" + printable(text) +
                   "' is not a start position: use now, beginning, last, last:10 (the last ten events), 1200 "
                   "(a sequence number), 5m-ago, or a time in UTC such as 2026-12-17T08:30"};
}

std::optional<EventId> parse_event_id(std::string_view text) {
  const std::size_t first = text.find(':'), second = text.find(':', first + 1);
  EventId id;
  if (first == std::string_view::npos || second == std::string_view::npos ||
      !from_text(text.substr(0, first), id.publisher))
    return std::nullopt;
  const auto incarnation = parse_count(text.substr(first + 1, second - first - 1));
  const auto seq = parse_count(text.substr(second + 1));
  if (!incarnation || !seq) return std::nullopt;
  id.incarnation = *incarnation;
  id.seq = *seq;
  return id;
}

}  // namespace boato
