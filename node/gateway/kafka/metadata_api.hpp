// SPDX-License-Identifier: Apache-2.0
// The requests that describe the brokers and the partitions. The cluster ID is the key "id" of the gateways'
// table.
#pragma once

#include "node/gateway/kafka/brokers.hpp"
#include "node/gateway/kafka/call.hpp"
#include "node/gateway/kafka/replica_watch.hpp"
#include "node/gateway/kafka/topic_admin.hpp"

namespace boato::gateway::kafka {

// Its coroutines return the body of the response.
class MetadataApi {
 public:
  MetadataApi(Context& context, Table& table, TopicIds& ids, TopicAdmin& admin, ReplicaWatch& replicas)
      : context_{context}, table_{table}, ids_{ids}, admin_{admin}, replicas_{replicas} {}

  [[nodiscard]] Brokers brokers(const Call& call) const;
  Async<std::string> metadata(const Call& call, const MetadataRequest& request);
  Async<std::string> describe_cluster(const Call& call, const DescribeClusterRequest& request);

 private:
  // Each unfinished TopicIds::bind() of a request holds a copy.
  using Bindings = std::shared_ptr<bool>;

  // Empty while the table has no quorum.
  Async<std::string> cluster_id();
  Async<TopicDescription> describe(const Call& call, std::string name, bool may_create,
                                   const Bindings& bindings);
  [[nodiscard]] TopicDescription::Part describe_partition(const Brokers& brokers,
                                                          const TopicDescription& topic,
                                                          const TopicInfo& log) const;
  [[nodiscard]] ClusterDescription cluster(const Call& call, std::string id, bool with_rights) const;

  Context& context_;
  Table& table_;
  TopicIds& ids_;
  TopicAdmin& admin_;
  ReplicaWatch& replicas_;
  std::optional<std::chrono::steady_clock::time_point> id_awaited_until_;  // while it is being written
};

}  // namespace boato::gateway::kafka
