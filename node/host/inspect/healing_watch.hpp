// SPDX-License-Identifier: Apache-2.0
// Follows the replicas of this peer that catch up or repair damage. It estimates their remaining time, and
// logs them.
#pragma once

#include <boato/storage.hpp>

#include "node/engine/delivery/log.hpp"
#include "overlay/core/inspect/vital_signs.hpp"
#include "overlay/peer_core.hpp"

#include <map>
#include <vector>

namespace boato {

class HealingWatch {
 public:
  HealingWatch(const PeerCore& core, HostLog& log) : core_{core}, log_{log} {}

  void tick(Time now);
  [[nodiscard]] std::vector<HealingReplica> replicas() const;
  [[nodiscard]] std::optional<Duration> remaining(TopicTag topic) const;

 private:
  struct Watched {
    HealingReplica replica;
    double gain_per_s = 0;
    Time log_at{};
    bool was_logged = false;
  };

  const PeerCore& core_;
  HostLog& log_;
  VitalSigns signs_;
  std::map<TopicTag, Watched> watched_;
  Time sampled_at_{};
};

}  // namespace boato
