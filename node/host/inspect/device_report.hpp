// SPDX-License-Identifier: Apache-2.0
// The entries of the device list, and the questions about it. They are encoded as node_report.hpp describes,
// so new fields must be appended. The file `devices` stores DeviceRecord in the same form.
#pragma once

#include <boato/device_list.hpp>

#include "overlay/wire/fields.hpp"

#include <compare>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace boato::report {

using wire::Fields;

struct DeviceBacklog {
  std::uint64_t events = 0, bytes = 0;
  bool is_stuck = false;
  static constexpr auto fields =
      Fields<&DeviceBacklog::events, &DeviceBacklog::bytes, &DeviceBacklog::is_stuck>{};
  auto operator<=>(const DeviceBacklog&) const = default;
};

// What a leaf states about itself.
struct DeviceFacts {
  std::string name{}, release{};
  std::uint64_t key = 0;  // the fingerprint of its network key; 0: it has none, or that is unknown
  std::optional<DeviceBacklog> outbox{};
  bool keeps_identity = false;
  static constexpr auto fields = Fields<&DeviceFacts::name, &DeviceFacts::release, &DeviceFacts::key,
                                        &DeviceFacts::outbox, &DeviceFacts::keeps_identity>{};
  auto operator<=>(const DeviceFacts&) const = default;
};

// What a parent has last seen of a device. Of two sightings, the greater one wins.
struct Sighting {
  std::uint64_t version = 0;
  bool is_connected = false;
  bool is_forgotten = false;
  std::uint64_t at_us = 0;  // 0: the device was never seen
  PeerId parent{};
  std::string parent_name{};
  DeviceFacts facts{};
  static constexpr auto fields =
      Fields<&Sighting::version, &Sighting::is_connected, &Sighting::is_forgotten, &Sighting::at_us,
             &Sighting::parent, &Sighting::parent_name, &Sighting::facts>{};
  auto operator<=>(const Sighting&) const = default;
};

// A device cannot take back the fields after its sighting.
struct DeviceRecord {
  PeerId id{};
  Sighting sighting{};
  std::uint64_t first_us = 0;  // The earliest first sighting wins.
  std::string first_name{};
  bool keeps_identity = false;
  std::string invitation{};  // a statement of the authority; see device_invitation.hpp
  static constexpr auto fields =
      Fields<&DeviceRecord::id, &DeviceRecord::sighting, &DeviceRecord::first_us, &DeviceRecord::first_name,
             &DeviceRecord::keeps_identity, &DeviceRecord::invitation>{};
  bool operator==(const DeviceRecord&) const = default;
};

// The records from the end of the previous range up to `end`, which is excluded. A zero id is no bound.
struct DeviceRange {
  PeerId end{};
  std::uint64_t hash = 0;
  static constexpr auto fields = Fields<&DeviceRange::end, &DeviceRange::hash>{};
};

struct DeviceQuestion {
  enum class Verb : std::uint8_t {
    list,
    find,      // the devices that have `name` as one of their names, including forgotten ones
    describe,  // the devices in `ids`, including forgotten ones
    forget,    // the devices in `ids`
    invite,    // adds `invitations`
  };
  Verb verb{};
  std::string name{}, parent{};
  std::optional<DeviceInfo::State> state{};
  std::vector<DeviceInfo::KeyState> key_states{};  // Any of these. It omits denied and expired devices.
  std::optional<PeerId> after_id{};
  std::string after_name{};
  std::uint64_t limit = 100;
  std::vector<PeerId> ids{};
  std::vector<std::string> invitations{};
  static constexpr auto fields =
      Fields<&DeviceQuestion::verb, &DeviceQuestion::name, &DeviceQuestion::parent, &DeviceQuestion::state,
             &DeviceQuestion::key_states, &DeviceQuestion::after_id, &DeviceQuestion::after_name,
             &DeviceQuestion::limit, &DeviceQuestion::ids, &DeviceQuestion::invitations>{};
};

struct DeviceRow {
  DeviceRecord record{};  // without its invitation; the name and the key of an unseen device are filled in
  std::string invited_as{};
  DeviceInfo::State state{};
  DeviceInfo::KeyState key_state{};
  static constexpr auto fields =
      Fields<&DeviceRow::record, &DeviceRow::invited_as, &DeviceRow::state, &DeviceRow::key_state>{};

  [[nodiscard]] const std::string& name() const { return record.sighting.facts.name; }
};

struct DeviceAnswer {
  enum class Outcome : std::uint8_t {
    done,
    ask_again,  // The peer has not compared its list with a neighbour's yet.
    not_allowed,
    is_connected,
    bad_invitation,
    not_stored,  // The change is in force. `detail` has the cause.
    unknown_verb,
  };
  Outcome outcome{};
  std::string detail{};
  std::vector<DeviceRow> rows{};
  std::uint64_t total = 0;  // It is counted only without DeviceQuestion::after_id.
  bool has_more = false;
  std::uint64_t current_key = 0;
  static constexpr auto fields =
      Fields<&DeviceAnswer::outcome, &DeviceAnswer::detail, &DeviceAnswer::rows, &DeviceAnswer::total,
             &DeviceAnswer::has_more, &DeviceAnswer::current_key>{};
};

[[nodiscard]] std::string encode(const DeviceFacts& facts);
[[nodiscard]] std::string encode(const DeviceRecord& record);
[[nodiscard]] std::string encode(const std::vector<DeviceRecord>& records);
[[nodiscard]] std::string encode(const std::vector<DeviceRange>& ranges);
[[nodiscard]] std::string encode(const DeviceQuestion& question);
[[nodiscard]] std::string encode(const DeviceAnswer& answer);
// False if the bytes are malformed.
[[nodiscard]] bool decode(std::string_view bytes, DeviceFacts& facts);
[[nodiscard]] bool decode(std::string_view bytes, DeviceRecord& record);
[[nodiscard]] bool decode(std::string_view bytes, std::vector<DeviceRecord>& records);
[[nodiscard]] bool decode(std::string_view bytes, std::vector<DeviceRange>& ranges);
[[nodiscard]] bool decode(std::string_view bytes, DeviceQuestion& question);
[[nodiscard]] bool decode(std::string_view bytes, DeviceAnswer& answer);

}  // namespace boato::report
