// SPDX-License-Identifier: Apache-2.0
// The statement with which an authority puts an invited device into the list. It has no secret.
#pragma once

#include <boato/types.hpp>

#include "overlay/base/crypto.hpp"

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace boato {

struct DeviceInvitation {
  PeerId device;
  std::string name;
  std::uint64_t key = 0;  // the fingerprint of its network key
  std::uint64_t expires_us = 0;
  PeerId authority{};  // Signing sets it.
};

// The name has at most 64 bytes.
[[nodiscard]] std::string sign_device_invitation(const Key32& authority_key, const NetworkId& network,
                                                 const DeviceInvitation& invitation);
// It does not check the signature.
[[nodiscard]] std::optional<DeviceInvitation> read_device_invitation(std::string_view statement);
[[nodiscard]] bool device_invitation_holds(const NetworkId& network, std::string_view statement);

}  // namespace boato
