// SPDX-License-Identifier: Apache-2.0
// Creates, changes and deletes topics. A topic consists of several boato topics, so one gateway at a time
// does that. It holds the key "c/TOPIC" in the gateways' table meanwhile. Loop thread only.
#pragma once

#include "node/gateway/kafka/topic_ids.hpp"
#include "node/gateway/kafka/topic_settings.hpp"

namespace boato::gateway::kafka {

class TopicAdmin {
 public:
  TopicAdmin(Context& context, Table& table, TopicSettings& settings, TopicIds& ids)
      : context_{context}, table_{table}, settings_{settings}, ids_{ids} {}

  Async<TopicOutcome> create(NewTopic topic, bool validate_only);
  // `topic.partitions` is the new total.
  Async<Refusal> extend(NewTopic topic, bool validate_only);
  Async<Refusal> alter(ConfigResource topic, bool incremental, bool validate_only);
  // With an ID, it removes no other topic of this name.
  Async<Refusal> remove(std::string topic, std::string id);

 private:
  // Runs the work when no other work on this topic runs at any gateway.
  Async<Refusal> exclusively(std::string topic, Async<Refusal> work);
  // Erases this gateway's claims that a crash or a failed write has left.
  void release_leftovers();
  Async<Result<std::uint64_t>> claim(const std::string& key);
  [[nodiscard]] bool is_held(const std::string& key, std::chrono::steady_clock::duration waited) const;
  // A barrier before each destructive step. It fails if another gateway has taken the claim over.
  Async<Result<void>> confirm_claim(const std::string& topic);
  Async<Result<void>> erase_entries(const std::string& topic);
  Async<Refusal> check_absent(const std::string& topic);
  Async<Refusal> create_claimed(std::string topic, TopicLayout layout, Configs configs);
  Async<Refusal> extend_claimed(std::string topic, std::int32_t partitions, bool validate_only);
  Async<Refusal> alter_claimed(ConfigResource resource, bool incremental, bool validate_only);
  Async<Result<void>> apply_contract(std::string log, Contract wanted);
  Async<Result<void>> remove_partition(std::string topic, std::string log);
  Async<Refusal> remove_claimed(std::string topic, std::string id);

  Context& context_;
  Table& table_;
  TopicSettings& settings_;
  TopicIds& ids_;
  Semaphore policy_changes_{context_.loop, 1};  // each occupies a thread of the pool
  std::set<std::string> claimed_;               // by this process
  Loop::Handle releases_ = context_.loop.every(std::chrono::seconds{2}, [this] { release_leftovers(); });
};

}  // namespace boato::gateway::kafka
