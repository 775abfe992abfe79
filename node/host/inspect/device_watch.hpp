// SPDX-License-Identifier: Apache-2.0
// Reports the state of a leaf, of an outbox, and of the leaves of a parent. Loop thread only.
#pragma once

#include <boato/device.hpp>

#include "node/engine/delivery/log.hpp"
#include "node/host/net/network.hpp"
#include "overlay/peer_core.hpp"

#include <map>

namespace boato {

class DeviceWatch {
 public:
  DeviceWatch(const PeerCore& core, const Network& network, HostLog& log)
      : core_{core}, network_{network}, log_{log} {}

  // Logs what has changed in the outbox.
  void update(Time now);
  [[nodiscard]] DeviceState state(Time now) const;
  void add_metrics(Time now, std::vector<Metric>& out) const;

 private:
  [[nodiscard]] std::vector<OutboxTopic> outbox(Time now) const;

  const PeerCore& core_;
  const Network& network_;
  HostLog& log_;
  std::map<std::string, OutboxTopic> logged_;
  Time log_at_{};
};

}  // namespace boato
