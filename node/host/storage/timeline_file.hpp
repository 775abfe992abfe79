// SPDX-License-Identifier: Apache-2.0
// The file `timeline` in the data folder. Its first line is "boato-timeline-1". Each further line is one
// entry in base64, followed by a space and a checksum. Appended lines are not synced, so a power failure can
// damage the last ones. The node does not depend on the file.
#pragma once

#include <string>
#include <string_view>
#include <vector>

namespace boato {

struct TimelineFile {
  std::vector<std::string> items;  // The intact entries.
  std::string problem;             // Empty if the file is whole or missing.
  bool is_newer = false;           // A later release has written it, so it must be left as it is.
};

[[nodiscard]] TimelineFile read_timeline_file(const std::string& path);
[[nodiscard]] std::string timeline_line(std::string_view item);
// Appends the lines, or replaces the file with them. Returns 0 or an errno value.
[[nodiscard]] int write_timeline_lines(const std::string& path, std::string_view lines, bool replaces);

}  // namespace boato
