// SPDX-License-Identifier: Apache-2.0
// The groups that this node coordinates, as the brokers' hash decides. It loads a group from the table at its
// first request, and stores each change of its members before it tells them. Loop thread only.
#pragma once

#include "node/gateway/kafka/call.hpp"
#include "node/gateway/kafka/consumer_group.hpp"
#include "node/gateway/kafka/group_store.hpp"

namespace boato::gateway::kafka {

class Coordinator {
 public:
  using Use = std::function<void(const Result<ConsumerGroup*, Code>& group)>;

  Coordinator(Context& context, Table& table, GroupStore& store);

  [[nodiscard]] bool coordinates(std::string_view group) const;
  // `use` may run at once. Errors: not_coordinator, coordinator_not_available.
  void with_group(std::string_view name, Use use);
  // For the callbacks of a group. The answer is sent when the group's changes so far are stored.
  void answer_later(CallPtr call, std::string response) {
    answers_.emplace_back(std::move(call), std::move(response));
  }
  // False: all groups together have too much memory.
  [[nodiscard]] bool reserve(std::size_t bytes);
  // After its deletion.
  void forget(const std::string& name);

 private:
  struct Held {
    ConsumerGroup group;
    std::size_t writes = 0;  // on their way; the group stays in the map meanwhile
  };

  void run(const std::string& name, Held& held, const Use& use);
  void settle(const std::string& name, Held& held);
  void unload_if(const std::function<bool(const std::string&, const Held&)>& unwanted);
  void send_answers();
  void tick();

  Context& context_;
  Table& table_;
  GroupStore& store_;
  std::map<std::string, Held, std::less<>> groups_;
  std::vector<std::pair<CallPtr, std::string>> answers_;
  const std::size_t memory_max_;
  std::size_t memory_ = 0;  // at the last tick, and what has arrived since
  ConsumerGroup::Time ticked_at_ = std::chrono::steady_clock::now();
  Loop::Handle ticks_;
};

}  // namespace boato::gateway::kafka
