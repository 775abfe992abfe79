// SPDX-License-Identifier: Apache-2.0
// The key behind which PAST_ASK continues the last values. The field must be text, so a binary key is sent in
// hexadecimal, with a `what` of its own. A replica of release 0.3.0 ignores that, and the reader asks
// another.
#pragma once

#include "overlay/base/bytes.hpp"
#include "overlay/base/text.hpp"
#include "overlay/effects/past.hpp"

#include <cstdint>
#include <string>
#include <string_view>

namespace boato {

inline constexpr std::uint8_t last_after_binary_key = 128;  // No PastKind has this value.

struct PageKey {
  std::uint8_t what = 0;
  std::string text;
};

[[nodiscard]] inline PageKey pack_page_key(std::string_view key) {
  if (is_utf8(key)) return {static_cast<std::uint8_t>(PastKind::last), std::string{key}};
  return {last_after_binary_key, to_hex(bytes(key))};
}

}  // namespace boato
