// SPDX-License-Identifier: Apache-2.0
#include "overlay/access/rights.hpp"

#include "overlay/base/text.hpp"
#include "overlay/parse/topic_pattern.hpp"

#include <algorithm>

namespace boato {

bool pattern_covers(std::string_view granted, std::string_view wanted) {
  return wildcards_match(granted, wanted);
}

std::optional<std::string> common_pattern(std::string_view one, std::string_view other) {
  std::string common;
  Levels first = one, second = other;
  for (std::string_view slash; first && second; slash = "/") {
    if (*first == "#" || *second == "#") return common.append(slash).append(*first == "#" ? *second : *first);
    const std::string_view own = take_level(first), theirs = take_level(second);
    if (own != theirs && own != "+" && theirs != "+") return std::nullopt;
    common.append(slash).append(own == "+" ? theirs : own);
  }
  // A final '#' also matches no level.
  return first.value_or("#") == "#" && second.value_or("#") == "#" ? std::optional{common} : std::nullopt;
}

bool Rights::covers(Right right, std::string_view wanted) const {
  return std::ranges::any_of(of(right),
                             [&](const std::string& granted) { return pattern_covers(granted, wanted); });
}

bool Rights::overlaps(std::string_view pattern) const {
  const auto has_common_names = [&](const std::string& granted) {
    return pattern_covers(granted, pattern) || (has_wildcard(pattern) && common_pattern(granted, pattern));
  };
  return std::ranges::any_of(of(Right::publish), has_common_names) ||
         std::ranges::any_of(of(Right::subscribe), has_common_names);
}

std::string Rights::lines_of(Right right) const {
  std::string lines;
  for (const std::string& pattern : of(right)) lines.append(pattern).push_back('\n');
  return lines;
}

std::optional<Rights> read_rights(const std::array<std::string_view, 3>& lines, std::uint64_t expires_us) {
  Rights rights{{}, expires_us};
  for (std::size_t right = 0; right < lines.size(); ++right)
    for (std::string_view rest = lines.at(right); !rest.empty();) {
      const std::size_t end = rest.find('\n');
      if (end == std::string_view::npos || !is_topic_pattern(rest.substr(0, end))) return std::nullopt;
      rights.patterns.at(right).emplace_back(rest.substr(0, end));
      rest.remove_prefix(end + 1);
    }
  return rights;
}

}  // namespace boato
