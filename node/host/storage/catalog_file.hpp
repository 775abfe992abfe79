// SPDX-License-Identifier: Apache-2.0
// The file `catalog` in the data folder: the declared and removed topics that this peer knows, and the
// ids and addresses of recent peers. docs/design/store.md describes the format.
#pragma once

#include <boato/result.hpp>

#include "overlay/base/strong.hpp"
#include "overlay/membership/remembered_peer.hpp"

#include <cstddef>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace boato {

using Declarations = std::vector<std::vector<std::byte>>;  // as Directory::declarations() returns them

struct Catalog {
  Declarations declarations;
  std::vector<RememberedPeer> peers;
  bool operator==(const Catalog&) const = default;
};

// The bytes of one line, in base64.
[[nodiscard]] std::string encode_file_item(Bytes data);
[[nodiscard]] std::optional<std::vector<std::byte>> decode_file_item(std::string_view text);

// A missing file is an empty catalog. Errors: bad_config (unreadable, damaged, or of a newer format).
[[nodiscard]] Result<Catalog> read_catalog(const std::string& path);
// Replaces the file atomically. It is on disk when this returns.
[[nodiscard]] Result<void> write_catalog(const std::string& path, const Catalog& catalog);
// Adds declarations to a file that write_catalog() has written. They are on disk when this returns true.
// Otherwise the file must be replaced before the next append.
[[nodiscard]] bool append_to_catalog(const std::string& path, const Declarations& added);

}  // namespace boato
