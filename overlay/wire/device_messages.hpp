// SPDX-License-Identifier: Apache-2.0
// The messages of the device list. Each is the body of a DIRECT message to Service::devices.
// node/host/inspect/device_report.hpp defines their own bodies.
#pragma once

#include "overlay/wire/direct_message.hpp"
#include "overlay/wire/records.hpp"
#include "overlay/wire/statement.hpp"

#include <cstdint>

namespace boato::wire {

// Peers with this flag understand these messages. Release 0.5.0 has added both.
inline constexpr std::uint32_t flag_lists_devices = flag_ranks;

// A leaf sends it to its parent. Body: DeviceFacts.
struct LeafReport {
  static constexpr Kind kind = Kind::leaf_report;
  bool is_last = false;  // The leaf stops, and nothing will identify it afterwards.
  static constexpr auto fields = Fields<&LeafReport::is_last>{};
};

// Receiver: fetch if the own digest differs.
struct DeviceDigest {
  static constexpr Kind kind = Kind::device_digest;
  std::uint64_t digest = 0;
  bool wants_digest = false;
  static constexpr auto fields = Fields<&DeviceDigest::digest, &DeviceDigest::wants_digest>{};
};

// Body: consecutive ranges, the first of which begins at `from`. Receiver: answer with the records of the
// ranges whose hashes differ.
struct DeviceFetch {
  static constexpr Kind kind = Kind::device_fetch;
  PeerId from;
  static constexpr auto fields = Fields<&DeviceFetch::from>{};
};

// Body: records.
struct DeviceEntries {
  static constexpr Kind kind = Kind::device_entries;
  bool answers_fetch = false;
  PeerId next{};  // where the next fetch begins; zero at the end
  static constexpr auto fields = Fields<&DeviceEntries::answers_fetch, &DeviceEntries::next>{};
};

// A leaf or a guest asks a peer that holds the list. Body: DeviceQuestion.
struct DeviceAsk {
  static constexpr Kind kind = Kind::device_ask;
  std::uint64_t number = 0;
  static constexpr auto fields = Fields<&DeviceAsk::number>{};
};

// Body: DeviceAnswer.
struct DeviceReply {
  static constexpr Kind kind = Kind::device_reply;
  std::uint64_t number = 0;
  static constexpr auto fields = Fields<&DeviceReply::number>{};
};

// The body of the statement with which an authority names an invited device.
struct InvitedDevice {
  PeerId device;
  std::string_view name;
  std::uint64_t key = 0;  // the fingerprint of the invitation's network key
  std::uint64_t expires_us = 0;
  static constexpr auto fields =
      Fields<&InvitedDevice::device, &InvitedDevice::name, &InvitedDevice::key, &InvitedDevice::expires_us>{};
};

}  // namespace boato::wire
