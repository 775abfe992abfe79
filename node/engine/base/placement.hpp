// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <boato/result.hpp>

#include "overlay/interest/predicate.hpp"
#include "overlay/membership/placement_rule.hpp"

#include <string>

namespace boato {

// The form in which equal placements are equal texts. It is empty if every node matches.
// Errors: bad_predicate, too_large.
[[nodiscard]] inline Result<std::string> canonical_placement(const std::string& place) {
  if (place.empty()) return place;
  const auto predicate = Predicate::parse(place);
  if (!predicate)
    return Error{Errc::bad_predicate, "the placement is invalid: " + to_text(predicate.error(), place)};
  if (predicate->text().size() > placement_bytes_max)
    return Error{Errc::too_large, "a placement may have at most 1024 bytes"};
  return predicate->takes_all() ? std::string{} : predicate->text();
}

}  // namespace boato
