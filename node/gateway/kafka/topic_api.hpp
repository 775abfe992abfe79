// SPDX-License-Identifier: Apache-2.0
// The requests that describe, create and delete topics.
#pragma once

#include "node/gateway/kafka/brokers.hpp"
#include "node/gateway/kafka/call.hpp"
#include "node/gateway/kafka/group_store.hpp"

namespace boato::gateway::kafka {

struct TopicPlan {
  std::int32_t partitions = 1;
  Contract contract;
};

class TopicApi {
 public:
  TopicApi(Context& context, const Table& table, GroupStore& store);

  [[nodiscard]] Brokers brokers(const Call& call) const;
  void metadata(const CallPtr& call, const MetadataRequest& request);
  void create_topics(const CallPtr& call, const CreateTopicsRequest& request);
  // It deletes the topics one after the other. `codes` has the results so far.
  void delete_topics(const CallPtr& call, const DeleteTopicsRequest& request, std::vector<Code> codes = {});

 private:
  Context& context_;
  const Table& table_;
  GroupStore& store_;
  TopicPlan defaults_;
  bool auto_create_;
};

}  // namespace boato::gateway::kafka
