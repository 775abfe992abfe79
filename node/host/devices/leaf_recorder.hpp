// SPDX-License-Identifier: Apache-2.0
// A parent's part of the device list: it writes the sightings of its own leaves. Loop thread only.
#pragma once

#include "node/host/devices/device_table.hpp"
#include "node/host/net/network.hpp"
#include "overlay/peer_core.hpp"

#include <map>

namespace boato {

class LeafRecorder {
 public:
  // The register does not tell whether a program runs, so its sightings last only so long.
  static constexpr Duration program_lease = std::chrono::minutes{30};

  LeafRecorder(const PeerCore& core, const Network& network, HostLog& log, DeviceTable& table)
      : core_{core}, network_{network}, log_{log}, table_{table} {}

  void on_report(Time now, const LinkInfo& from, report::DeviceFacts facts, bool is_last);
  // Another peer has changed the record.
  void on_foreign_change(Time now, const PeerId& device);
  void step(Time now, bool is_closing);

 private:
  struct Leaf {
    LinkId link;
    report::DeviceFacts facts{};
    Time heard{}, recorded{};  // the last contact, and the one in the table
    Time disputed = never;     // Since then the table has the sighting of another peer.
    bool is_last = false;
  };

  [[nodiscard]] report::DeviceFacts facts_of_handshake(const LinkInfo& link) const;
  [[nodiscard]] const DeviceEntry* own_entry(const PeerId& device) const;
  void record(Time now, const PeerId& device, Leaf& leaf);
  void end(const PeerId& device, const Leaf& leaf);
  void follow_links(Time now);
  void refresh(Time now);
  void disconnect_orphans(Time now);

  const PeerCore& core_;
  const Network& network_;
  HostLog& log_;
  DeviceTable& table_;
  std::map<PeerId, Leaf> leaves_;
  Time follow_at_{}, refresh_at_{};
  bool is_closing_ = false;
};

}  // namespace boato
