// SPDX-License-Identifier: Apache-2.0
// One function describes each request in all of its versions.
#include "node/gateway/kafka/requests.hpp"

namespace boato::gateway::kafka {
namespace {

// Reads an array of topics, each with an array of partitions. `fields` reads what follows a partition's
// index.
template <class Part, class F>
void read_parts(Reader& in, std::vector<Part>& parts, const F& fields, bool by_id = false) {
  in.structs([&] {
    const std::string_view topic = by_id ? in.uuid() : in.string();
    in.structs([&] {
      Part& part = parts.emplace_back();
      part.topic = topic;
      part.index = in.int32();
      fields(part);
    });
  });
}

// The same for partitions without fields. False: the array is null.
bool read_indexes(Reader& in, std::vector<PartitionName>& parts, bool by_id = false) {
  return in.structs([&] {
    const std::string_view topic = by_id ? in.uuid() : in.string();
    in.array([&] { parts.push_back({topic, in.int32()}); });
  });
}

void read_blobs(Reader& in, std::vector<NamedBlob>& blobs) {
  in.structs([&] { blobs.push_back({in.string(), in.blob()}); });
}

Sender read_sender(Reader& in, bool with_instance) {
  Sender sender;
  sender.group = in.string();
  sender.generation = in.int32();
  sender.member = in.string();
  if (with_instance) sender.instance = in.string();
  return sender;
}

// A null value stands for the default.
void read_config_changes(Reader& in, std::vector<ConfigChange>& changes, bool with_operation) {
  using Operation = ConfigChange::Operation;
  in.structs([&] {
    const std::string_view name = in.string();
    const auto operation = static_cast<Operation>(with_operation ? in.int8() : 0);
    if (operation > Operation::subtract) in.fail();
    const Nullable value = in.nullable_string();
    changes.push_back({name, value.value_or(""), value ? operation : Operation::remove});
  });
}

RequestBody read_api_versions(Reader& in, int version) {
  if (version >= 3) in.string();  // the client's software
  if (version >= 3) in.string();  // its version
  return ApiVersionsRequest{};
}

RequestBody read_sasl_handshake(Reader& in, int /*version*/) { return SaslHandshakeRequest{in.string()}; }

RequestBody read_sasl_authenticate(Reader& in, int /*version*/) { return SaslAuthenticateRequest{in.blob()}; }

RequestBody read_metadata(Reader& in, int version) {
  MetadataRequest request;
  const bool listed = in.structs([&] {
    TopicReference& topic = request.topics.emplace_back();
    if (version >= 10) topic.id = in.uuid();
    topic.name = in.string();
  });
  request.all = !listed || (version == 0 && request.topics.empty());
  if (version >= 4) request.may_create = in.flag();
  if (version >= 8 && version <= 10) request.with_cluster_rights = in.flag();
  if (version >= 8) request.with_topic_rights = in.flag();
  return request;
}

RequestBody read_create_topics(Reader& in, int version) {
  CreateTopicsRequest request;
  in.structs([&] {
    NewTopic topic{in.string(), in.int32(), in.int16()};
    in.structs([&] {
      topic.assigned = true;
      in.int32();
      in.array([&] { in.int32(); });
    });
    read_config_changes(in, topic.configs, false);
    request.topics.push_back(std::move(topic));
  });
  in.int32();  // timeout
  if (version >= 1) request.validate_only = in.flag();
  return request;
}

RequestBody read_create_partitions(Reader& in, int /*version*/) {
  CreateTopicsRequest request;
  in.structs([&] {
    NewTopic topic{in.string(), in.int32()};
    in.structs([&] {
      topic.assigned = true;
      in.array([&] { in.int32(); });
    });
    request.topics.push_back(std::move(topic));
  });
  in.int32();  // timeout
  request.validate_only = in.flag();
  return request;
}

RequestBody read_names(Reader& in, int /*version*/) {
  NamesRequest request;
  in.array([&] { request.names.push_back(in.string()); });
  return request;
}

RequestBody read_delete_topics(Reader& in, int version) {
  DeleteTopicsRequest request;
  if (version >= 6)
    in.structs([&] { request.topics.push_back({in.string(), in.uuid()}); });
  else
    in.array([&] { request.topics.push_back({in.string()}); });
  in.int32();  // timeout
  return request;
}

RequestBody read_list_groups(Reader& in, int version) {
  return version >= 4 ? read_names(in, version) : NamesRequest{};
}

RequestBody read_describe_groups(Reader& in, int version) {
  RequestBody request = read_names(in, version);
  if (version >= 3) std::get<NamesRequest>(request).with_rights = in.flag();
  return request;
}

RequestBody read_describe_cluster(Reader& in, int /*version*/) { return DescribeClusterRequest{in.flag()}; }

RequestBody read_describe_configs(Reader& in, int version) {
  ConfigsRequest request;
  in.structs([&] {
    ConfigResource resource{in.int8(), in.string()};
    in.array([&] { resource.configs.push_back({in.string(), {}}); });
    request.resources.push_back(std::move(resource));
  });
  if (version >= 1) request.with_synonyms = in.flag();
  if (version >= 3) in.flag();  // whether to include documentation
  return request;
}

template <bool Incremental>
RequestBody read_alter_configs(Reader& in, int /*version*/) {
  ConfigsRequest request;
  in.structs([&] {
    ConfigResource resource{in.int8(), in.string()};
    read_config_changes(in, resource.configs, Incremental);
    request.resources.push_back(std::move(resource));
  });
  request.validate_only = in.flag();
  return request;
}

RequestBody read_delete_records(Reader& in, int /*version*/) {
  DeleteRecordsRequest request;
  read_parts(in, request.parts, [&](DeleteRecordsRequest::Part& part) { part.offset = in.int64(); });
  in.int32();  // timeout
  return request;
}

RequestBody read_produce(Reader& in, int version) {
  ProduceRequest request;
  if (version >= 3) request.transactional = !in.string().empty();
  request.acks = in.int16();
  in.int32();  // timeout
  read_parts(in, request.parts, [&](ProduceRequest::Part& part) { part.records = in.blob(); });
  return request;
}

RequestBody read_init_producer_id(Reader& in, int version) {
  const InitProducerIdRequest request{!in.string().empty()};
  in.int32();                    // transaction timeout
  if (version >= 3) in.int64();  // former producer ID
  if (version >= 3) in.int16();  // its epoch
  return request;
}

RequestBody read_fetch(Reader& in, int version) {
  FetchRequest request;
  request.by_id = version >= 13;
  if (version <= 14) in.int32();  // replica
  request.wait_ms = in.int32();
  request.bytes_min = in.int32();
  if (version >= 3) request.bytes_max = in.int32();
  if (version >= 4) in.int8();  // isolation level
  if (version >= 7) {
    const std::int32_t session = in.int32(), epoch = in.int32();
    request.incremental = session != 0 && epoch > 0;  // the epochs 0 and -1 end the session
  }
  read_parts(
      in, request.parts,
      [&](FetchRequest::Part& part) {
        if (version >= 9) in.int32();  // leader epoch
        part.offset = in.int64();
        if (version >= 12) in.int32();  // last fetched epoch
        if (version >= 5) in.int64();   // log start offset
        part.bytes_max = in.int32();
      },
      request.by_id);
  std::vector<PartitionName> forgotten;
  if (version >= 7) read_indexes(in, forgotten, request.by_id);
  if (version >= 11) in.string();  // rack
  return request;
}

RequestBody read_list_offsets(Reader& in, int version) {
  ListOffsetsRequest request;
  in.int32();                   // replica
  if (version >= 2) in.int8();  // isolation level
  read_parts(in, request.parts, [&](ListOffsetsRequest::Part& part) {
    if (version >= 4) in.int32();  // leader epoch
    part.time = in.int64();
    if (version == 0) in.int32();  // number of offsets
  });
  return request;
}

RequestBody read_find_coordinator(Reader& in, int version) {
  FindCoordinatorRequest request;
  if (version <= 3) request.keys.push_back(in.string());
  if (version >= 1) request.for_group = in.int8() == 0;
  if (version >= 4) in.array([&] { request.keys.push_back(in.string()); });
  return request;
}

RequestBody read_join_group(Reader& in, int version) {
  JoinGroupRequest request;
  request.sender.group = in.string();
  request.session_ms = in.int32();
  request.rebalance_ms = version >= 1 ? in.int32() : request.session_ms;
  request.sender.member = in.string();
  if (version >= 5) request.sender.instance = in.string();
  request.protocol_type = in.string();
  read_blobs(in, request.protocols);
  request.asks_for_id = version >= 4 && request.sender.instance.empty();
  request.may_skip_assignment = version >= 9;
  if (version >= 8) in.string();  // reason
  return request;
}

RequestBody read_sync_group(Reader& in, int version) {
  SyncGroupRequest request{read_sender(in, version >= 3), {}};
  if (version >= 5) request.protocol_type = in.string();
  if (version >= 5) request.protocol = in.string();
  read_blobs(in, request.assignments);
  return request;
}

RequestBody read_heartbeat(Reader& in, int version) {
  return HeartbeatRequest{read_sender(in, version >= 3)};
}

RequestBody read_leave_group(Reader& in, int version) {
  LeaveGroupRequest request{in.string(), {}};
  if (version >= 3)
    in.structs([&] {
      request.members.push_back({request.group, in.string(), in.string()});
      if (version >= 5) in.string();  // reason
    });
  else
    request.members.push_back({request.group, in.string(), {}});
  return request;
}

RequestBody read_offset_commit(Reader& in, int version) {
  OffsetCommitRequest request;
  request.sender = version >= 1 ? read_sender(in, version >= 7) : Sender{in.string(), {}, {}};
  if (version >= 2 && version <= 4) request.retention_ms = in.int64();
  read_parts(in, request.parts, [&](OffsetCommitRequest::Part& part) {
    part.offset = in.int64();
    if (version >= 6) in.int32();  // leader epoch
    if (version == 1) in.int64();  // commit time
    part.metadata = in.string();
  });
  return request;
}

RequestBody read_offset_fetch(Reader& in, int version) {
  OffsetFetchRequest request;
  const auto read_group = [&] {
    OffsetFetchRequest::Group& group = request.groups.emplace_back();
    group.name = in.string();
    group.all = !read_indexes(in, group.parts);
  };
  if (version >= 8)
    in.structs(read_group);
  else
    read_group();
  if (version >= 7) in.flag();  // whether to wait for transactions
  return request;
}

// The versions are those of Kafka 3.6.
// Each is offered from version 0 on. Otherwise librdkafka turns features off, such as compression.
constexpr std::array<OfferedApi, 26> api_table{{
    {Api::produce, 9, 9, read_produce},
    {Api::fetch, 15, 12, read_fetch},
    {Api::list_offsets, 8, 6, read_list_offsets},
    {Api::metadata, 12, 9, read_metadata},
    {Api::offset_commit, 8, 8, read_offset_commit},
    {Api::offset_fetch, 8, 6, read_offset_fetch},
    {Api::find_coordinator, 4, 3, read_find_coordinator},
    {Api::join_group, 9, 6, read_join_group},
    {Api::heartbeat, 4, 4, read_heartbeat},
    {Api::leave_group, 5, 4, read_leave_group},
    {Api::sync_group, 5, 4, read_sync_group},
    {Api::sasl_handshake, 1, INT16_MAX, read_sasl_handshake},
    {Api::api_versions, api_versions_max, 3, read_api_versions},
    {Api::create_topics, 7, 5, read_create_topics},
    {Api::delete_topics, 6, 4, read_delete_topics},
    {Api::init_producer_id, 4, 2, read_init_producer_id},
    {Api::sasl_authenticate, 2, 2, read_sasl_authenticate},
    {Api::describe_groups, 5, 5, read_describe_groups},
    {Api::list_groups, 4, 3, read_list_groups},
    {Api::delete_groups, 2, 2, read_names},
    {Api::delete_records, 2, 2, read_delete_records},
    {Api::create_partitions, 3, 2, read_create_partitions},
    {Api::describe_configs, 4, 4, read_describe_configs},
    {Api::alter_configs, 2, 2, read_alter_configs<false>},
    {Api::incremental_alter_configs, 1, 1, read_alter_configs<true>},
    {Api::describe_cluster, 0, 0, read_describe_cluster},
}};

}  // namespace

std::string decode_request(std::string_view frame, RequestHeader& header, RequestBody& body) {
  Reader in{frame};
  header = {static_cast<Api>(in.int16()), in.int16(), in.int32(), in.string()};
  if (!in.ok()) return "the request header is malformed";
  const auto failure = [&](const char* what) {
    return "the request with API key " + std::to_string(static_cast<int>(header.api)) + " and version " +
           std::to_string(header.version) + what;
  };
  const auto* offer = std::ranges::find(api_table, header.api, &OfferedApi::api);
  body = ApiVersionsRequest{};
  if (header.api == Api::api_versions && header.version > api_versions_max) return {};
  if (offer == api_table.end() || header.version < 0 || header.version > offer->version_max)
    return failure(" is not offered");
  header.flexible = header.version >= offer->first_flexible;
  in.set_flexible(header.flexible);
  in.end_struct();
  body = offer->read(in, header.version);
  in.end_struct();
  // librdkafka sends spare bytes in a flexible Metadata request, and Kafka ignores them.
  return in.ok() && (header.flexible || in.rest().empty())
             ? std::string{}
             : failure(" is malformed, or has too many elements");
}

std::span<const OfferedApi> offered_apis() { return api_table; }

}  // namespace boato::gateway::kafka
