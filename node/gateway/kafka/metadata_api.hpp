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
  MetadataApi(Context& context, Table& table, TopicAdmin& admin)
      : context_{context}, table_{table}, admin_{admin}, replicas_{context, table.presence()} {}

  [[nodiscard]] Brokers brokers(const Call& call) const;
  Async<std::string> metadata(const Call& call, const MetadataRequest& request);
  Async<std::string> describe_cluster(const Call& call);

 private:
  struct Described {
    std::string name;
    Code code = Code::none;
    std::vector<TopicInfo> partitions{};
  };

  // Empty while the table has no quorum.
  Async<std::string> cluster_id();
  Async<Described> describe(const User& user, std::string name, bool may_create);
  void write_partition(const Call& call, const Brokers& brokers, const Described& topic, std::int32_t index,
                       Writer& out) const;

  Context& context_;
  Table& table_;
  TopicAdmin& admin_;
  ReplicaWatch replicas_;
  std::optional<std::chrono::steady_clock::time_point> id_awaited_until_;  // while it is being written
};

}  // namespace boato::gateway::kafka
