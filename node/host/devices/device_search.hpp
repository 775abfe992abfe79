// SPDX-License-Identifier: Apache-2.0
// Reads the device table for one question. It adds what the table does not store: the state of each device,
// which depends on its parent and on the access rules, and whether its key is the current one.
#pragma once

#include "node/host/devices/device_table.hpp"
#include "overlay/peer_core.hpp"

#include <set>

namespace boato {

class DeviceSearch {
 public:
  DeviceSearch(Time now, const PeerCore& core, const DeviceTable& table);

  [[nodiscard]] report::DeviceAnswer find(const report::DeviceQuestion& question, std::size_t rows_max) const;
  [[nodiscard]] report::DeviceAnswer page(const report::DeviceQuestion& question, std::size_t rows_max) const;
  [[nodiscard]] report::DeviceRow row(const DeviceEntry& entry) const;

 private:
  [[nodiscard]] bool is_parent_up(const report::Sighting& sighting) const;
  [[nodiscard]] DeviceInfo::State state_of(const DeviceEntry& entry) const;
  [[nodiscard]] DeviceInfo::KeyState key_state_of(const DeviceEntry& entry) const;
  [[nodiscard]] bool has_state_and_key(const DeviceEntry& entry,
                                       const report::DeviceQuestion& question) const;

  const PeerCore& core_;
  const DeviceTable& table_;
  const std::uint64_t now_us_;
  std::uint64_t current_key_ = 0;
  std::set<std::uint64_t> accepted_keys_;
};

}  // namespace boato
