// SPDX-License-Identifier: Apache-2.0
// The file with the key of an issuer of tickets. node/engine/access/tickets.hpp has its format.
#pragma once

#include <boato/result.hpp>

#include <string>

namespace boato {

struct IssuerFile {
  PeerId id;
  bool is_new = false;
};

// Creates the file if it does not exist. Errors: bad_config, also if it belongs to another overlay.
[[nodiscard]] Result<IssuerFile> open_issuer_file(const std::string& path, const PeerId& authority,
                                                  const std::string& network);
// Empty if the file holds no issuer's key.
[[nodiscard]] std::optional<PeerId> issuer_in_file(const std::string& path);

}  // namespace boato
