// SPDX-License-Identifier: Apache-2.0
// Reads Options::invitation. node/cli/invitation.hpp describes the format.
#pragma once

#include <boato/peer.hpp>

#include "overlay/base/crypto.hpp"

#include <string>

namespace boato {

struct InvitedPeer {
  Key32 network_key{}, identity{};
  std::string grant;

  InvitedPeer() = default;
  InvitedPeer(const InvitedPeer&) = delete;
  InvitedPeer& operator=(const InvitedPeer&) = delete;
  ~InvitedPeer();  // wipes the keys

  // Puts the public parts of the invitation into the options. Errors: bad_config.
  [[nodiscard]] Result<void> read(Options& options);
  // The same without I/O, for a line that the caller has read.
  [[nodiscard]] Result<void> read_line(std::string line, Options& options);
};

}  // namespace boato
