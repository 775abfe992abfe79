// SPDX-License-Identifier: Apache-2.0
// The attribute in which an event that is published again keeps its first ID.
#pragma once

#include <boato/types.hpp>

#include "overlay/base/text.hpp"

#include <algorithm>
#include <span>
#include <string>
#include <string_view>

namespace boato::wire {

inline constexpr std::string_view origin_attribute = "$origin";

[[nodiscard]] inline bool has_origin(std::span<const Attribute> attributes) {
  return std::ranges::find(attributes, origin_attribute, &Attribute::name) != attributes.end();
}

[[nodiscard]] inline std::string origin_value(const EventId& id) {
  return to_text(id.publisher) + ':' + std::to_string(id.incarnation) + ':' + std::to_string(id.seq);
}

}  // namespace boato::wire
