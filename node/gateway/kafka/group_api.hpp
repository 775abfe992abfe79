// SPDX-License-Identifier: Apache-2.0
// The requests of consumer groups, and of their administrators.
#pragma once

#include "node/gateway/kafka/brokers.hpp"
#include "node/gateway/kafka/coordinator.hpp"

namespace boato::gateway::kafka {

class GroupApi {
 public:
  GroupApi(Context& context, Table& table, GroupStore& store)
      : loop_{context.loop}, table_{table}, store_{store}, coordinator_{context, table, store} {}

  static void find_coordinator(const CallPtr& call, const FindCoordinatorRequest& request,
                               const Brokers& brokers);
  void join(const CallPtr& call, const JoinGroupRequest& request);
  void sync(const CallPtr& call, const SyncGroupRequest& request);
  void heartbeat(const CallPtr& call, const HeartbeatRequest& request);
  void leave(const CallPtr& call, const LeaveGroupRequest& request);
  void commit(const CallPtr& call, const OffsetCommitRequest& request);
  void fetch_offsets(const CallPtr& call, const OffsetFetchRequest& request);
  // These return the body of the response.
  Async<std::string> list(const Call& call);
  Async<std::string> describe(const Call& call, const NamesRequest& request);
  Async<std::string> remove(const Call& call, const NamesRequest& request);

 private:
  void with_group(const Call& call, std::string_view name, Coordinator::Use use);
  // Calls `look` unless there is an error.
  Async<Code> look_at(const Call& call, std::string_view name,
                      std::function<void(const ConsumerGroup&)> look);

  Loop& loop_;
  Table& table_;
  GroupStore& store_;
  Coordinator coordinator_;
};

}  // namespace boato::gateway::kafka
