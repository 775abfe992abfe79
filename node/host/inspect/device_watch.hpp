// SPDX-License-Identifier: Apache-2.0
// Reports the state of a leaf, of an outbox, and of the leaves of a parent. Loop thread only.
#pragma once

#include <boato/device.hpp>

#include "node/host/delivery/log.hpp"
#include "node/host/net/network.hpp"
#include "node/host/topics/peer_common.hpp"
#include "overlay/peer_core.hpp"

#include <map>

namespace boato {

class DeviceWatch {
 public:
  DeviceWatch(PeerCommon& common, const PeerCore& core, const Network& network, HostLog& log)
      : common_{common}, core_{core}, network_{network}, log_{log} {}

  // Tells the publishing threads, and logs what has changed.
  void update(Time now);
  [[nodiscard]] DeviceState state(Time now) const;
  void add_metrics(Time now, std::vector<Metric>& out) const;

 private:
  [[nodiscard]] std::vector<OutboxTopic> outbox(Time now) const;

  PeerCommon& common_;
  const PeerCore& core_;
  const Network& network_;
  HostLog& log_;
  std::map<std::string, OutboxTopic> logged_;
  Time log_at_{};
};

}  // namespace boato
