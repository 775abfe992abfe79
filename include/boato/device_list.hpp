// SPDX-License-Identifier: Apache-2.0
// The overlay's list of devices: every leaf that was invited or seen. See docs/guide/devices.md.
#pragma once

#include <boato/peer.hpp>
#include <boato/result.hpp>

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace boato {

struct DeviceInfo {
  enum class State : std::uint8_t {
    connected,  // It has a link to its parent, and the parent is up.
    offline,
    invited,  // It has not been seen yet.
    expired,  // It has not been seen, and its invitation has expired.
    denied,
  };
  enum class KeyState : std::uint8_t {
    unknown,  // also in an overlay without a network key
    current,
    old,      // Some nodes still accept it.
    refused,  // No node accepts it, so the device is cut off.
  };
  struct Backlog {
    std::uint64_t events = 0, bytes = 0;
    bool is_stuck = false;
  };

  PeerId id;
  std::string name;        // as the device has last stated it, or else that of its invitation
  std::string invited_as;  // empty if the list has no invitation for it
  std::string first_name;  // under which it was first seen
  State state{};
  // By its parent's clock. For a connected device, it is the last contact that the parent has passed on.
  std::optional<WallTime> last_contact{};
  std::optional<NamedPeer> parent{};  // the present or the last one
  std::string version;
  std::string key;  // the fingerprint of its network key
  KeyState key_state{};
  std::optional<Backlog> outbox{};  // at its last contact; empty if it has none, or has not reported it
  bool keeps_identity = false;      // False: its next start has another id.
};
[[nodiscard]] std::string_view to_string(DeviceInfo::State state);
[[nodiscard]] std::string_view to_string(DeviceInfo::KeyState state);

// A device must meet all conditions.
struct DeviceQuery {
  std::string name{};    // a part of any of its names, or at least 8 first characters of its id
  std::string parent{};  // a name, or at least 8 first characters of an id
  std::optional<DeviceInfo::State> state{};
  bool has_old_key = false;  // Its key is old or refused, and it is neither denied nor expired.
  std::string after{};       // DevicePage::next of the previous page
  std::size_t limit = 100;   // A page may be shorter, and has at most 1,000 devices.
};

struct DevicePage {
  std::vector<DeviceInfo> devices;     // by name
  std::optional<std::uint64_t> total;  // of all pages; only the first page has it
  std::string next;                    // empty on the last page
  std::string current_key;             // the fingerprint of the overlay's network key
};

// A leaf or a guest asks a neighbour. Errors: bad_config (`after`), unreachable (no neighbour has the list),
// timeout, closed.
[[nodiscard]] Result<DevicePage> list_devices(const Peer& peer, const DeviceQuery& query = {});

// Removes a retired device from the list, and returns its last entry. It does not deny the device, which is
// listed again if it returns. `device` is a name, an id, or at least 8 first characters of an id.
// Errors: those of list_devices(), no_such, bad_name (several devices fit), conflict (it is connected),
// not_allowed (it needs the right to administer "#").
[[nodiscard]] Result<DeviceInfo> forget_device(Peer& peer, std::string_view device);

}  // namespace boato
