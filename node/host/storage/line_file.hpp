// SPDX-License-Identifier: Apache-2.0
// A file of the data folder that grows by lines. Its first line names the format, such as "boato-timeline-1".
// Each further line is one entry in base64, followed by a space and a checksum. A power failure can damage
// the lines that were not synced, so the node must not depend on the file.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

namespace boato {

struct LineFile {
  std::vector<std::string> items;  // The intact entries.
  std::string problem;             // Empty if the file is whole or missing.
  bool is_newer = false;           // A later release has written it, so it must be left as it is.
};

enum class LineWrite : std::uint8_t { append, append_and_sync, replace };

[[nodiscard]] LineFile read_line_file(const std::string& path, std::string_view format);
[[nodiscard]] std::string checked_line(std::string_view item);
// Returns 0 or an errno value.
[[nodiscard]] int write_line_file(const std::string& path, std::string_view format, std::string_view lines,
                                  LineWrite how);

}  // namespace boato
