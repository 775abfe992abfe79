// SPDX-License-Identifier: Apache-2.0
#include "overlay/access/rights.hpp"

#include <algorithm>

namespace boato {
namespace {

std::string_view take_level(std::string_view& pattern) {
  const std::string_view level = pattern.substr(0, pattern.find('/'));
  pattern.remove_prefix(std::min(pattern.size(), level.size() + 1));
  return level;
}

}  // namespace

bool pattern_covers(std::string_view granted, std::string_view wanted) {
  while (!granted.empty()) {
    const std::string_view have = take_level(granted), want = take_level(wanted);
    if (have == "#") return true;
    if (want.empty() || want == "#" || (have != "+" && have != want)) return false;
  }
  return wanted.empty();
}

bool Rights::covers(Right right, std::string_view wanted) const {
  return std::ranges::any_of(of(right),
                             [&](const std::string& granted) { return pattern_covers(granted, wanted); });
}

}  // namespace boato
