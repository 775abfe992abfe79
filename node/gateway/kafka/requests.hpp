// SPDX-License-Identifier: Apache-2.0
// The requests that the gateway understands. All strings are views into the request's frame.
#pragma once

#include "node/gateway/kafka/wire.hpp"

#include <array>
#include <span>
#include <variant>

namespace boato::gateway::kafka {

// NOLINTNEXTLINE(performance-enum-size): it has 16 bits on the wire
enum class Api : std::int16_t {
  produce = 0,
  fetch = 1,
  list_offsets = 2,
  metadata = 3,
  offset_commit = 8,
  offset_fetch = 9,
  find_coordinator = 10,
  join_group = 11,
  heartbeat = 12,
  leave_group = 13,
  sync_group = 14,
  describe_groups = 15,
  list_groups = 16,
  sasl_handshake = 17,
  api_versions = 18,
  create_topics = 19,
  delete_topics = 20,
  delete_records = 21,
  init_producer_id = 22,
  describe_configs = 32,
  alter_configs = 33,
  sasl_authenticate = 36,
  create_partitions = 37,
  delete_groups = 42,
  incremental_alter_configs = 44,
  describe_cluster = 60,
};

struct RequestHeader {
  Api api{};
  std::int16_t version = 0;
  std::int32_t correlation = 0;
  std::string_view client_id;
  bool flexible = false;

  [[nodiscard]] bool since(int first) const { return version >= first; }
};

struct ApiVersionsRequest {};
struct SaslHandshakeRequest {
  std::string_view mechanism;
};
struct SaslAuthenticateRequest {
  std::string_view token;
};

// It has a name or an ID.
struct TopicReference {
  std::string_view name{}, id{};
};
struct MetadataRequest {
  std::vector<TopicReference> topics;
  bool all = false, may_create = true, with_cluster_rights = false, with_topic_rights = false;
};
struct DescribeClusterRequest {
  bool with_rights = false;
};
struct ConfigChange {
  enum class Operation : std::uint8_t { set, remove, append, subtract };
  std::string_view name, value;
  Operation operation = Operation::set;
};
struct ConfigResource {
  static constexpr std::int8_t topic = 2, broker = 4;
  std::int8_t type = 0;
  std::string_view name;
  std::vector<ConfigChange> configs{};  // DescribeConfigs has only their names; none means all
};
struct ConfigsRequest {
  std::vector<ConfigResource> resources;
  bool validate_only = false, with_synonyms = false;
};
struct NewTopic {
  std::string_view name;
  std::int32_t partitions = -1;
  std::int16_t replicas = -1;
  bool assigned = false;
  std::vector<ConfigChange> configs{};
};
struct CreateTopicsRequest {  // also CreatePartitions
  std::vector<NewTopic> topics;
  bool validate_only = false;
};
struct DeleteTopicsRequest {
  std::vector<TopicReference> topics;
};
struct NamesRequest {  // the groups of DescribeGroups and DeleteGroups, or the states of ListGroups
  std::vector<std::string_view> names;
  bool with_rights = false;
};

struct PartitionName {
  std::string_view topic;
  std::int32_t index = 0;
};
struct ProduceRequest {
  struct Part : PartitionName {
    std::string_view records;
  };
  bool transactional = false;
  std::int16_t acks = 0;
  std::vector<Part> parts;
};
struct InitProducerIdRequest {
  bool transactional = false;
};
struct FetchRequest {
  struct Part : PartitionName {
    std::int64_t offset = 0;
    std::int32_t bytes_max = 0;
  };
  std::int32_t wait_ms = 0, bytes_min = 0, bytes_max = INT32_MAX;
  bool incremental = false;
  bool by_id = false;  // the parts have IDs in place of names
  std::vector<Part> parts;
};
struct ListOffsetsRequest {
  struct Part : PartitionName {
    std::int64_t time = 0;
  };
  std::vector<Part> parts;
};

struct DeleteRecordsRequest {
  struct Part : PartitionName {
    std::int64_t offset = 0;  // -1: the end
  };
  std::vector<Part> parts;
};

struct FindCoordinatorRequest {
  std::vector<std::string_view> keys;
  bool for_group = true;
};
// The member that sends a group request. `instance` is empty unless the member is static.
struct Sender {
  std::string_view group, member, instance;
  std::int32_t generation = -1;
};
struct NamedBlob {
  std::string_view name, data;
};
struct JoinGroupRequest {
  Sender sender;
  std::int32_t session_ms = 0, rebalance_ms = 0;
  std::string_view protocol_type;
  std::vector<NamedBlob> protocols;
  bool asks_for_id = false;  // a new dynamic member joins again with the ID that it gets
  bool may_skip_assignment = false;
};
struct SyncGroupRequest {
  Sender sender;
  std::vector<NamedBlob> assignments;
  std::string_view protocol_type{}, protocol{};  // empty: any
};
struct HeartbeatRequest {
  Sender sender;
};
struct LeaveGroupRequest {
  std::string_view group;
  std::vector<Sender> members;
};
struct OffsetCommitRequest {
  struct Part : PartitionName {
    std::int64_t offset = 0;
    std::string_view metadata;
  };
  Sender sender;
  std::vector<Part> parts;
  std::int64_t retention_ms = -1;
};
struct OffsetFetchRequest {
  struct Group {
    std::string_view name;
    std::vector<PartitionName> parts{};
    bool all = false;
  };
  std::vector<Group> groups;
};

using RequestBody =
    std::variant<ApiVersionsRequest, SaslHandshakeRequest, SaslAuthenticateRequest, MetadataRequest,
                 CreateTopicsRequest, DeleteTopicsRequest, NamesRequest, ConfigsRequest,
                 DescribeClusterRequest, DeleteRecordsRequest, ProduceRequest, InitProducerIdRequest,
                 FetchRequest, ListOffsetsRequest, FindCoordinatorRequest, JoinGroupRequest, SyncGroupRequest,
                 HeartbeatRequest, LeaveGroupRequest, OffsetCommitRequest, OffsetFetchRequest>;

// `frame` has no length prefix. The result is empty, or says why the request cannot be answered.
[[nodiscard]] std::string decode_request(std::string_view frame, RequestHeader& header, RequestBody& body);

struct OfferedApi {
  Api api;
  std::int16_t version_max, first_flexible;
  RequestBody (*read)(Reader&, int version);
};
inline constexpr std::int16_t api_versions_max = 3;
[[nodiscard]] std::span<const OfferedApi> offered_apis();

}  // namespace boato::gateway::kafka
