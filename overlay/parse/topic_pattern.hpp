// SPDX-License-Identifier: Apache-2.0
// The wildcard rule of subscriptions, grants and MQTT filters: '+' matches one level, and '#' matches all
// remaining levels, or none.
#pragma once

#include <optional>
#include <string_view>

namespace boato {

// What is left of a name or pattern. It is empty after the last level, which may itself be an empty string.
using Levels = std::optional<std::string_view>;

// Removes the first level and returns it.
inline std::string_view take_level(Levels& levels) {
  const std::string_view text = *levels;
  const std::size_t slash = text.find('/');
  levels = slash == std::string_view::npos ? Levels{} : text.substr(slash + 1);
  return text.substr(0, slash);
}

// Whether the pattern matches the name. With `or_below`, it is enough that it matches some name under it.
// The name may be a pattern too: the result then says whether the first pattern includes the second.
[[nodiscard]] inline bool wildcards_match(Levels pattern, Levels name, bool or_below = false) {
  while (pattern) {
    const std::string_view wanted = take_level(pattern);
    if (wanted == "#") return true;
    if (!name) return or_below;
    const std::string_view level = take_level(name);
    if (level == "#" || (wanted != "+" && wanted != level)) return false;
  }
  return !name;
}

// Whether a subscription to the pattern receives the topic. Only a pattern that begins with "boato/" matches
// the topics under "boato/".
[[nodiscard]] inline bool pattern_takes(std::string_view pattern, std::string_view name) {
  constexpr std::string_view reserved = "boato/";
  return (!name.starts_with(reserved) || pattern.starts_with(reserved)) && wildcards_match(pattern, name);
}

// As pattern_takes(), but for a prefix topic such as "dev/#" it is enough that some name under it matches.
[[nodiscard]] inline bool pattern_reaches(std::string_view pattern, std::string_view topic) {
  if (!topic.ends_with("/#")) return pattern_takes(pattern, topic);
  return wildcards_match(pattern, topic.substr(0, topic.size() - 2), true);
}

}  // namespace boato
