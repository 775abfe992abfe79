// SPDX-License-Identifier: Apache-2.0
// Logs what happens to the nodes of the register, and to this peer's replicas. Loop thread only.
#pragma once

#include "node/engine/delivery/log.hpp"
#include "overlay/peer_core.hpp"

#include <map>
#include <span>

namespace boato {

class NodeLog {
 public:
  NodeLog(const PeerCore& core, HostLog& log) : core_{core}, log_{log} {}

  void tick(Time now);
  void on_notice(Time now, const TopicNotice& notice);
  void warn_of_stop(std::span<const StopRisk> risks);

 private:
  enum class State : std::uint8_t { up, down, left };

  const PeerCore& core_;
  HostLog& log_;
  std::map<PeerId, State> states_;
  std::uint64_t revision_ = 0;
  bool was_old_copy_ = false;
};

}  // namespace boato
