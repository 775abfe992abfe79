// SPDX-License-Identifier: Apache-2.0
// Reads bytes from hexadecimal text.
#pragma once

#include <optional>
#include <string>
#include <string_view>

namespace boato {

// The result is empty unless the text consists of pairs of digits.
[[nodiscard]] std::optional<std::string> from_hex(std::string_view text);

}  // namespace boato
