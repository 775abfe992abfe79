// SPDX-License-Identifier: Apache-2.0
// Properties of UTF-8 text that need the Unicode tables.
#pragma once

#include <cstddef>
#include <string>
#include <string_view>

namespace boato {

// The composed form (NFC) and the decomposed form (NFD). Text that is not UTF-8 is returned unchanged.
[[nodiscard]] std::string composed(std::string_view text);
[[nodiscard]] std::string decomposed(std::string_view text);
// The columns that a terminal uses for the text.
[[nodiscard]] std::size_t display_width(std::string_view text);

}  // namespace boato
