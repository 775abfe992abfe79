// SPDX-License-Identifier: Apache-2.0
// Knows which replicas are in sync: their node is up, and has not reported that it is still catching up. Each
// gateway reports that of its own node. Loop thread only.
#pragma once

#include "node/gateway/common/presence.hpp"

#include <set>

namespace boato::gateway::kafka {

class ReplicaWatch {
 public:
  ReplicaWatch(Context& context, Presence& presence);

  // Reads the node register, unless that was done within the last second.
  Async<> refresh();
  [[nodiscard]] bool is_online(const PeerId& replica) const { return !down_.contains(replica); }
  [[nodiscard]] bool is_in_sync(const PeerId& replica, const std::string& log) const;

 private:
  using Clock = std::chrono::steady_clock;
  struct Report {
    std::string logs;  // each between two newlines; empty: too many to list
    Clock::time_point until;
  };

  Async<> report_for_ever();

  Context& context_;
  Presence& presence_;
  std::set<PeerId> down_;
  Clock::time_point refreshed_at_;
  std::map<PeerId, Report> behind_;
};

}  // namespace boato::gateway::kafka
