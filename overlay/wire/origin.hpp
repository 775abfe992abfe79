// SPDX-License-Identifier: Apache-2.0
// The attribute in which an event that is published again keeps its first ID.
#pragma once

#include <boato/types.hpp>

#include "overlay/base/text.hpp"
#include "overlay/wire/attributes.hpp"

#include <algorithm>
#include <span>
#include <string>
#include <string_view>
#include <vector>

namespace boato::wire {

inline constexpr std::string_view origin_attribute = "$origin";

[[nodiscard]] inline bool has_origin(std::span<const Attribute> attributes) {
  return std::ranges::find(attributes, origin_attribute, &Attribute::name) != attributes.end();
}

[[nodiscard]] inline std::string origin_value(const EventId& id) {
  return to_text(id.publisher) + ':' + std::to_string(id.incarnation) + ':' + std::to_string(id.seq);
}

// The attributes with this first ID. They stay as they are if they have one already, or no room for it.
[[nodiscard]] inline std::vector<std::byte> with_origin(Bytes encoded, const EventId& first_id) {
  const std::string id = origin_value(first_id);
  std::vector<Attribute> attributes;
  if (decode_attributes(encoded, attributes) && !has_origin(attributes)) {
    attributes.push_back({origin_attribute, std::string_view{id}});
    std::vector<std::byte> extended(attribute_bytes_max);
    if (const auto size = encode_attributes(attributes, extended))
      return {extended.data(), extended.data() + *size};
  }
  return {encoded.begin(), encoded.end()};
}

}  // namespace boato::wire
