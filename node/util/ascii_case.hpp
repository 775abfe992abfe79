// SPDX-License-Identifier: Apache-2.0
// The case folding of protocols whose names are ASCII, such as HTTP and DNS.
#pragma once

#include <string>
#include <string_view>

namespace boato {

[[nodiscard]] inline std::string ascii_lower(std::string_view text) {
  std::string lower{text};
  for (char& letter : lower)
    if (letter >= 'A' && letter <= 'Z') letter = static_cast<char>(letter - 'A' + 'a');
  return lower;
}

}  // namespace boato
