// SPDX-License-Identifier: Apache-2.0
// The requests that create, configure and delete topics.
#pragma once

#include "node/gateway/kafka/call.hpp"
#include "node/gateway/kafka/log_cleaner.hpp"
#include "node/gateway/kafka/topic_admin.hpp"

namespace boato::gateway::kafka {

// Its coroutines return the body of the response.
class TopicApi {
 public:
  TopicApi(Context& context, Table& table, TopicSettings& settings, TopicIds& ids, TopicAdmin& admin)
      : context_{context}, table_{table}, settings_{settings}, ids_{ids}, admin_{admin} {}

  Async<std::string> create_topics(const Call& call, const CreateTopicsRequest& request);
  Async<std::string> add_partitions(const Call& call, const CreateTopicsRequest& request);
  Async<std::string> delete_topics(const Call& call, const DeleteTopicsRequest& request);
  Async<std::string> describe_configs(const Call& call, const ConfigsRequest& request);
  // It also answers IncrementalAlterConfigs.
  Async<std::string> alter_configs(const Call& call, const ConfigsRequest& request);
  Async<std::string> delete_records(const Call& call, const DeleteRecordsRequest& request);

 private:
  Async<ResourceOutcome> describe(const ConfigResource& resource, bool allowed);
  [[nodiscard]] Configs broker_configs() const;

  Context& context_;
  Table& table_;
  TopicSettings& settings_;
  TopicIds& ids_;
  TopicAdmin& admin_;
  LogCleaner cleaner_{context_, table_, settings_, ids_};
};

}  // namespace boato::gateway::kafka
