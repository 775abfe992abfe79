// SPDX-License-Identifier: Apache-2.0
// Dials the nodes that have stopped in order, if they could declare a topic without the others. They may have
// started again beyond a partition, so a name is absent only if their hosts refuse the connection.
#pragma once

#include "overlay/core/base/peer_context.hpp"

#include <map>

namespace boato {

class StoppedNodes {
 public:
  explicit StoppedNodes(PeerContext& peer) : peer_{peer} {}

  // True while a lookup that has begun at `since` must wait. Silence puts this peer out of touch.
  [[nodiscard]] bool awaits_refusals(Time now, Time since);
  void on_dial_failed(Time now, const DialWish& dial);

 private:
  struct Probe {
    Time dialled_at = Time::min(), refused_at = Time::min();
  };

  PeerContext& peer_;
  std::map<PeerId, Probe> probes_;
};

}  // namespace boato
