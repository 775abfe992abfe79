// SPDX-License-Identifier: Apache-2.0
// What the program needs of the device list beyond boato/device_list.hpp. Any thread but the loop's.
#pragma once

#include <boato/device_list.hpp>

#include "node/host/api/identities.hpp"

#include <array>
#include <map>
#include <span>

namespace boato {

// Whether list_devices() answers without a neighbour now.
[[nodiscard]] bool has_device_list(const Peer& peer);

// The devices that a name or the start of an id may stand for.
struct DeviceIdentities {
  Identities in_use;
  Identities former;  // They count only if no other peer fits.
};
// With `for_access`, a device is in use until it is both denied and forgotten. Errors: those of
// list_devices().
[[nodiscard]] Result<DeviceIdentities> devices_fitting(const Peer& peer, const std::string& name,
                                                       bool for_access);
// The names of those ids that are devices. An invitation's name goes before the one that a device has chosen.
[[nodiscard]] std::map<PeerId, std::string> device_names(const Peer& peer, std::span<const PeerId> ids);
// The first devices with this key state, except denied and expired ones. Errors: those of list_devices().
[[nodiscard]] Result<DevicePage> devices_with_key(const Peer& peer, DeviceInfo::KeyState state,
                                                  Duration within);

// What puts an invited device into the list. `key_print` is the fingerprint of its network key.
[[nodiscard]] std::string sign_invited_device(const std::array<std::uint8_t, 32>& authority_key,
                                              std::string_view network, const NamedPeer& device,
                                              std::string_view key_print, WallTime expires);
// Adds results of sign_invited_device(), and returns how many were new. Errors: those of list_devices(), and
// not_allowed (one is not from this overlay's authority; the others are added).
[[nodiscard]] Result<std::uint64_t> add_invited_devices(Peer& peer, std::span<const std::string> statements);

}  // namespace boato
