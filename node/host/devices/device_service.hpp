// SPDX-License-Identifier: Apache-2.0
// This peer's access to the device list. A leaf reports to it, every peer but a guest or a leaf holds it, and
// those two ask a neighbour. Loop thread only.
#pragma once

#include "node/engine/delivery/log.hpp"
#include "node/host/inspect/device_report.hpp"
#include "overlay/peer_core.hpp"

#include <map>
#include <memory>

namespace boato {

class DeviceHolder;
class LeafReporter;
class Network;

class DeviceService {
 public:
  struct Setup {
    std::optional<PeerId> authority;
    std::string path;  // of the file; empty: the list is in memory only
    bool keeps_identity = false, has_name = false;
  };
  // One question. It stays without an answer if its link ends.
  struct Asked {
    LinkId link;  // zero if this peer has answered
    std::optional<report::DeviceAnswer> answer{};
  };

  DeviceService(PeerCore& core, const Network& network, HostLog& log, Setup setup);
  ~DeviceService();
  DeviceService(const DeviceService&) = delete;
  DeviceService& operator=(const DeviceService&) = delete;

  // Null: neither this peer nor a linked one holds the list.
  [[nodiscard]] std::shared_ptr<Asked> ask(Time now, const report::DeviceQuestion& question);
  // False: the message is for another service, or is malformed.
  bool on_direct(Time now, const DirectMessage& message);
  void step(Time now, bool is_closing);
  [[nodiscard]] Time next_deadline() const;
  // This peer holds the list, and has caught up with a neighbour.
  [[nodiscard]] bool has_list() const;
  // Empty if this peer does not hold the list, or the device is not in it.
  [[nodiscard]] std::string name_of(const PeerId& device) const;
  void check_limits(TightLimits& limits) const;

 private:
  bool send(const PeerId& to, std::string_view message);
  [[nodiscard]] const LinkInfo* link_to_holder() const;

  PeerCore& core_;
  Time now_{};
  std::unique_ptr<DeviceHolder> holder_;
  std::unique_ptr<LeafReporter> reporter_;
  std::map<std::uint64_t, std::weak_ptr<Asked>> asked_;
  std::uint64_t last_number_ = 0;
};

}  // namespace boato
