// SPDX-License-Identifier: Apache-2.0
// The file `nodes` in the data folder: the node register, and this node's votes on creations of topics.
// docs/design/store.md describes the format.
#pragma once

#include <boato/result.hpp>

#include "overlay/fleet/saved_fleet.hpp"

#include <string>

namespace boato {

// A missing file is an empty register. Errors: bad_config (unreadable, damaged, or of a newer format).
[[nodiscard]] Result<SavedFleet> read_nodes_file(const std::string& path);
// Replaces the file atomically. It is on disk when this returns.
[[nodiscard]] Result<void> write_nodes_file(const std::string& path, const SavedFleet& fleet);

}  // namespace boato
