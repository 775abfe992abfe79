// SPDX-License-Identifier: Apache-2.0
#include "overlay/access/rights.hpp"

#include "overlay/parse/topic_pattern.hpp"

#include <algorithm>

namespace boato {

bool pattern_covers(std::string_view granted, std::string_view wanted) {
  return wildcards_match(granted, wanted);
}

bool Rights::covers(Right right, std::string_view wanted) const {
  return std::ranges::any_of(of(right),
                             [&](const std::string& granted) { return pattern_covers(granted, wanted); });
}

}  // namespace boato
