// SPDX-License-Identifier: Apache-2.0
// What the store must know about the file system of its folder.
#pragma once

#include <optional>
#include <string>

namespace boato {

// The type of the file system, such as "nfs", if it keeps its files on another host.
[[nodiscard]] std::optional<std::string> network_file_system(const std::string& folder);
// Whether overwriting a block needs free space.
[[nodiscard]] bool is_copy_on_write(const std::string& folder);

}  // namespace boato
