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

  // The ID that clients get for a broker_id(). librdkafka reads the cluster ID up to the next zero byte,
  // which it expects at the start of the controller's ID. So IDs are short, unless two nodes would share one
  // or an older node names the long ones.
  [[nodiscard]] std::int32_t shown_id(std::int32_t id) const {
    return has_short_ids_ ? id & short_id_bits_ : id;
  }
  // Asks the replicas, and counts those that lack no event.
  Async<std::int64_t> count_complete(std::string log);

 private:
  static constexpr std::int32_t short_id_bits_ = 0xffffff;
  using Clock = std::chrono::steady_clock;
  struct Report {
    std::string logs;  // each between two newlines; empty: too many to list
    Clock::time_point until;
  };

  Async<> report_for_ever();

  Context& context_;
  Presence& presence_;
  Semaphore surveys_{context_.loop, 1};  // each occupies a thread of the pool
  std::set<PeerId> down_;
  bool has_short_ids_ = true;
  Clock::time_point refreshed_at_;
  std::map<PeerId, Report> behind_;
};

}  // namespace boato::gateway::kafka
