// SPDX-License-Identifier: Apache-2.0
// The part of InvitedPeer that reads files.
#include "node/host/config/invited_peer.hpp"
#include "node/util/file_text.hpp"

#include <unistd.h>

namespace boato {

Result<void> InvitedPeer::read(Options& options) {
  const std::string& given = options.invitation;
  // An error names a file, and must never show a line, which is a secret.
  const bool is_line = given.find(':') != std::string::npos && ::access(given.c_str(), F_OK) != 0;
  Result<std::string> line = is_line ? given : read_file(given, std::size_t{64} << 10);
  if (!line) return line.error();
  return read_line(std::move(*line), options);
}

}  // namespace boato
