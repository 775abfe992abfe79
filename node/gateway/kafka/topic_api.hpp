// SPDX-License-Identifier: Apache-2.0
// The requests that create, configure and delete topics.
#pragma once

#include "node/gateway/kafka/call.hpp"
#include "node/gateway/kafka/topic_admin.hpp"

namespace boato::gateway::kafka {

// Its coroutines return the body of the response.
class TopicApi {
 public:
  TopicApi(Context& context, Table& table, TopicSettings& settings, TopicAdmin& admin)
      : context_{context}, table_{table}, settings_{settings}, admin_{admin} {}

  // It also answers CreatePartitions.
  Async<std::string> create_topics(const Call& call, const CreateTopicsRequest& request);
  Async<std::string> delete_topics(const Call& call, const NamesRequest& request);
  Async<std::string> describe_configs(const Call& call, const ConfigsRequest& request);
  // It also answers IncrementalAlterConfigs.
  Async<std::string> alter_configs(const Call& call, const ConfigsRequest& request);
  Async<std::string> delete_records(const Call& call, const DeleteRecordsRequest& request);

 private:
  Async<Result<TopicLayout, Refusal>> find_resource(const ConfigResource& resource, bool allowed);
  [[nodiscard]] Configs broker_configs() const;
  Async<Refusal> alter(const ConfigResource& resource, TopicLayout layout, bool incremental,
                       bool validate_only);
  Async<Code> delete_before(const DeleteRecordsRequest::Part& part);

  Context& context_;
  Table& table_;
  TopicSettings& settings_;
  TopicAdmin& admin_;
};

}  // namespace boato::gateway::kafka
