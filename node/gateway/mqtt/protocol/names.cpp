// SPDX-License-Identifier: Apache-2.0
#include "node/gateway/mqtt/protocol/names.hpp"

#include <utf8proc.h>

#include <algorithm>

namespace boato::gateway::mqtt {
namespace {

constexpr int filter_levels_max = 256;

bool is_wildcard(char letter) { return letter == '+' || letter == '#'; }

}  // namespace

bool is_string(std::string_view text) {
  if (std::ranges::all_of(text, [](char letter) { return letter >= ' ' && letter <= '~'; })) return true;
  while (!text.empty()) {
    utf8proc_int32_t code = 0;
    const auto size =
        utf8proc_iterate(reinterpret_cast<const utf8proc_uint8_t*>(text.data()), std::ssize(text), &code);
    const bool non_character = (code & 0xFFFE) == 0xFFFE || (code >= 0xFDD0 && code <= 0xFDEF);
    if (size <= 0 || non_character || utf8proc_category(code) == UTF8PROC_CATEGORY_CC) return false;
    text.remove_prefix(static_cast<std::size_t>(size));
  }
  return true;
}

bool is_name(std::string_view text) { return !text.empty() && std::ranges::none_of(text, is_wildcard); }

bool is_filter(std::string_view text) {
  Levels levels = text;
  if (is_shared(text)) {
    take_level(levels);
    if (!is_name(take_level(levels))) return false;
  }
  if (!levels || levels->empty()) return false;
  for (int count = 0; levels; ++count) {
    const std::string_view level = take_level(levels);
    const bool valid = level == "#" ? !levels : level == "+" || level.empty() || is_name(level);
    if (!valid || count == filter_levels_max) return false;
  }
  return true;
}

std::string_view plain_filter(std::string_view filter) {
  if (!is_shared(filter)) return filter;
  return filter.substr(filter.find('/', filter.find('/') + 1) + 1);
}

bool matches(std::string_view filter, std::string_view name) {
  return (!name.starts_with('$') || filter.starts_with('$')) && wildcards_match(filter, name);
}

std::string_view literal_prefix(std::string_view filter) {
  const std::size_t wildcard = filter.find_first_of("+#");
  // "a/#" also matches "a".
  const bool takes_parent = wildcard != std::string_view::npos && wildcard > 0 && filter[wildcard] == '#';
  return filter.substr(0, takes_parent ? wildcard - 1 : wildcard);
}

}  // namespace boato::gateway::mqtt
