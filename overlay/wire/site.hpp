// SPDX-License-Identifier: Apache-2.0
// A site is a place with cheap links inside. A peer names its site in an attribute.
#pragma once

#include "overlay/base/bytes.hpp"

#include <cstdint>
#include <string>
#include <string_view>

namespace boato::wire {

inline constexpr std::string_view site_attribute = "site";

// A hash of the site's name. The peers without a site share the value 0.
using Site = std::uint32_t;

// Both take a peer's encoded attributes.
[[nodiscard]] std::string site_name(Bytes attributes);
[[nodiscard]] Site site_of(Bytes attributes);

}  // namespace boato::wire
