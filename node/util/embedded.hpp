// SPDX-License-Identifier: Apache-2.0
// Files that the build has put into the program.
#pragma once

#include <optional>
#include <string_view>

namespace boato {

// `name` has no folder.
[[nodiscard]] std::optional<std::string_view> embedded_file(std::string_view name);

}  // namespace boato
