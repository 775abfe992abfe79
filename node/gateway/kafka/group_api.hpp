// SPDX-License-Identifier: Apache-2.0
// The requests of consumer groups. This node coordinates the groups that the brokers' hash gives to it.
#pragma once

#include "node/gateway/kafka/brokers.hpp"
#include "node/gateway/kafka/call.hpp"
#include "node/gateway/kafka/consumer_group.hpp"
#include "node/gateway/kafka/group_store.hpp"

namespace boato::gateway::kafka {

class GroupApi {
 public:
  GroupApi(Context& context, Table& table, GroupStore& store);

  static void find_coordinator(const CallPtr& call, const FindCoordinatorRequest& request,
                               const Brokers& brokers);
  void join(const CallPtr& call, const JoinGroupRequest& request);
  void sync(const CallPtr& call, const SyncGroupRequest& request);
  void heartbeat(const CallPtr& call, const HeartbeatRequest& request);
  void leave(const CallPtr& call, const LeaveGroupRequest& request);
  void commit(const CallPtr& call, const OffsetCommitRequest& request);
  void fetch_offsets(const CallPtr& call, const OffsetFetchRequest& request);

 private:
  [[nodiscard]] bool coordinates(std::string_view group) const;
  [[nodiscard]] Result<ConsumerGroup*, Code> group_for(const Call& call, std::string_view name);
  void advance(std::string_view name, ConsumerGroup& group);
  void tick();

  Context& context_;
  Table& table_;
  GroupStore& store_;
  std::map<std::string, ConsumerGroup, std::less<>> groups_;
  const std::size_t memory_max_;
  std::size_t memory_ = 0;  // at the last tick, and what has arrived since
  Loop::Handle ticks_;
};

}  // namespace boato::gateway::kafka
