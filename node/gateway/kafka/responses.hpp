// SPDX-License-Identifier: Apache-2.0
// The responses. One function describes each in all of its versions, and returns its body.
#pragma once

#include "node/gateway/kafka/requests.hpp"

namespace boato::gateway::kafka {

// The bits of a client's authorized operations.
namespace operation {
inline constexpr std::int32_t read = 1 << 3, write = 1 << 4, create = 1 << 5, remove = 1 << 6, alter = 1 << 7,
                              describe = 1 << 8, describe_configs = 1 << 10, alter_configs = 1 << 11,
                              idempotent_write = 1 << 12;
}  // namespace operation

struct Broker {
  std::int32_t id = -1;
  std::string host{};  // empty: it has no listener of the kind that the client uses
  std::int32_t port = -1;
};
struct ClusterDescription {
  std::string id;
  std::vector<Broker> brokers;
  std::int32_t controller = -1, rights = operations_omitted;
};
struct TopicDescription {
  struct Part {
    std::int32_t index = 0, leader = -1;
    std::vector<std::int32_t> replicas{}, in_sync{}, offline{};
  };
  std::string name;
  Code code = Code::none;
  std::string id{};
  bool internal = false;
  std::vector<Part> partitions{};
  std::int32_t rights = operations_omitted;
};

struct ConfigEntry {
  static constexpr std::int8_t from_topic = 1, from_default = 5;
  struct Setting {
    std::string text;
    std::int8_t source = from_default;
  };
  std::string name;
  std::vector<Setting> values{};  // the first one is in force
};
struct TopicOutcome {
  std::string name;
  Refusal refusal{};
  std::string id{};
  std::int32_t partitions = -1;
  std::int16_t replicas = -1;
  std::vector<ConfigEntry> configs{};
};
struct ResourceOutcome {
  std::int8_t type = 0;
  std::string_view name;
  Refusal refusal{};
  std::vector<ConfigEntry> configs{};
};

struct Appended {
  Refusal refusal{};
  std::int64_t offset = -1;  // of the first record; -1 if older replicas have split the batch
  std::int32_t stored = 0;   // records that are in the log
  std::int32_t count = 0;    // records in the batch, if it is well-formed
  std::int64_t append_time = -1, log_start = -1;
  bool must_reconnect = false;  // so that the producer starts again with its oldest unacknowledged batch
};
struct FetchedPart {
  Code code = Code::none;
  std::int64_t start = -1, end = -1;
  std::string_view batches;
};
struct TimedOffset {
  Code code = Code::none;
  std::int64_t offset = -1, time = -1;
};

struct FoundCoordinator {
  std::string_view key;
  Refusal refusal;
  Broker broker;
};
struct Joined {
  struct Entry {
    std::string_view member, instance, metadata;
  };
  Code code = Code::none;
  std::int32_t generation = -1;
  std::string_view protocol{}, leader{}, member{};
  std::vector<Entry> members{};  // only the leader gets them
  bool skip_assignment = false;
};
struct Synced {
  Code code = Code::none;
  std::string_view protocol_type{}, protocol{}, assignment{};
};
struct CommittedOffset {
  std::string topic;
  std::int32_t index = 0;
  std::int64_t offset = -1;
  std::string metadata{};
  Code code = Code::none;
};
struct GroupOffsets {
  std::string_view name;
  Code code = Code::none;
  std::vector<CommittedOffset> offsets{};
};
struct GroupDescription {
  struct Entry {
    std::string id, instance, client, host, metadata, assignment;
  };
  std::string name;
  Code code = Code::none;
  std::string state{}, protocol_type{}, protocol{};
  std::vector<Entry> members{};
};

[[nodiscard]] std::string response_header(const RequestHeader& to);
[[nodiscard]] std::string api_versions_response(const RequestHeader& to);
[[nodiscard]] std::string sasl_handshake_response(Code code, const std::vector<std::string_view>& mechanisms);
[[nodiscard]] std::string sasl_authenticate_response(const RequestHeader& to, const Refusal& refusal,
                                                     std::string_view token);
[[nodiscard]] std::string metadata_response(const RequestHeader& to, const ClusterDescription& cluster,
                                            const std::vector<TopicDescription>& topics);
[[nodiscard]] std::string describe_cluster_response(const RequestHeader& to, Code code,
                                                    const ClusterDescription& cluster);
[[nodiscard]] std::string create_topics_response(const RequestHeader& to,
                                                 const std::vector<TopicOutcome>& topics);
[[nodiscard]] std::string create_partitions_response(const RequestHeader& to,
                                                     const std::vector<TopicOutcome>& topics);
[[nodiscard]] std::string delete_topics_response(const RequestHeader& to,
                                                 const std::vector<TopicOutcome>& topics);
[[nodiscard]] std::string describe_configs_response(const RequestHeader& to,
                                                    const std::vector<ResourceOutcome>& resources,
                                                    bool with_synonyms);
[[nodiscard]] std::string alter_configs_response(const RequestHeader& to,
                                                 const std::vector<ResourceOutcome>& resources);
[[nodiscard]] std::string delete_records_response(const RequestHeader& to,
                                                  const DeleteRecordsRequest& request,
                                                  const std::vector<TimedOffset>& starts);
[[nodiscard]] std::string produce_response(const RequestHeader& to, const ProduceRequest& request,
                                           const std::vector<Appended>& results);
[[nodiscard]] std::string init_producer_id_response(const RequestHeader& to, Code code, std::int64_t id);
[[nodiscard]] std::string fetch_response(const RequestHeader& to, Code code, const FetchRequest& request,
                                         const std::vector<FetchedPart>& parts);
[[nodiscard]] std::string list_offsets_response(const RequestHeader& to, const ListOffsetsRequest& request,
                                                const std::vector<TimedOffset>& results);
[[nodiscard]] std::string find_coordinator_response(const RequestHeader& to,
                                                    const std::vector<FoundCoordinator>& all);
[[nodiscard]] std::string join_group_response(const RequestHeader& to, const Joined& joined,
                                              std::string_view protocol_type);
[[nodiscard]] std::string sync_group_response(const RequestHeader& to, const Synced& synced);
[[nodiscard]] std::string heartbeat_response(const RequestHeader& to, Code code);
[[nodiscard]] std::string leave_group_response(const RequestHeader& to, Code code,
                                               const std::vector<std::pair<Sender, Code>>& members);
[[nodiscard]] std::string offset_commit_response(const RequestHeader& to, const OffsetCommitRequest& request,
                                                 const std::vector<Code>& codes);
[[nodiscard]] std::string offset_fetch_response(const RequestHeader& to,
                                                const std::vector<GroupOffsets>& groups);
[[nodiscard]] std::string list_groups_response(const RequestHeader& to, Code code,
                                               const std::vector<GroupDescription>& groups);
[[nodiscard]] std::string describe_groups_response(const RequestHeader& to,
                                                   const std::vector<GroupDescription>& groups,
                                                   std::int32_t rights);
[[nodiscard]] std::string delete_groups_response(const RequestHeader& to,
                                                 const std::vector<GroupDescription>& groups);

}  // namespace boato::gateway::kafka
