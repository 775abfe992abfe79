// SPDX-License-Identifier: Apache-2.0
// Lines that end in CR alone, as classic Mac OS and some spreadsheets write them.
#pragma once

#include <string>

namespace boato {

// Replaces each CR that no LF follows with LF. Offsets in the text do not change.
[[nodiscard]] inline std::string with_line_feeds(std::string text) {
  for (std::size_t at = text.find('\r'); at != std::string::npos; at = text.find('\r', at + 1))
    if (text[at + 1] != '\n') text[at] = '\n';
  return text;
}

}  // namespace boato
