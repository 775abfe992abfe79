// SPDX-License-Identifier: Apache-2.0
// The devices that an authority has invited, on their way into the overlay's list. `boato invite` may run
// without a node, so it records them in a file, which is named like the key, plus ".devices". Each line is
// "boato-invited-device-1 NAME STATEMENT", with a result of sign_invited_device() in base64. The file has no
// secret, and all users may read it, so that the node of a service can.
#pragma once

#include "node/cli/client.hpp"
#include "node/cli/invitation.hpp"

#include <span>
#include <string>
#include <vector>

namespace boato {

// Signs one device, and returns its statement. It warns if that cannot be appended to the file.
[[nodiscard]] std::string record_invited_device(const std::string& authority_key,
                                                const Invitation& invitation, const Report& report);

struct InvitedDevices {
  std::vector<std::string> statements;
  std::string damage;  // It names the first line that was skipped.
};
// With a name, only the devices of that name. A missing file is empty. Errors: bad_config.
[[nodiscard]] Result<InvitedDevices> read_invited_devices(const std::string& authority_key,
                                                          const std::string& name = {});

// Returns how many were new to the list.
[[nodiscard]] Result<std::uint64_t> send_invited_devices(Client& client,
                                                         std::span<const std::string> statements);
// Sends them to this host's node, or says how they get into the list without it.
void announce_invited_devices(const Config& config, std::span<const std::string> statements,
                              const Report& report);
// For a node: adds those in the file beside its configuration.
[[nodiscard]] Result<void> import_invited_devices(Peer& peer, const Config& config);

}  // namespace boato
