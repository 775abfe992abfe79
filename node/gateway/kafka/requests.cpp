// SPDX-License-Identifier: Apache-2.0
#include "node/gateway/kafka/requests.hpp"

namespace boato::gateway::kafka {
namespace {

// Reads an array of topics, each with an array of partitions. `fields` reads what follows a partition's
// index.
template <class Part, class F>
bool read_parts(Reader& in, std::vector<Part>& parts, const F& fields) {
  return in.array([&] {
    const std::string_view topic = in.string();
    in.array([&] {
      Part& part = parts.emplace_back();
      part.topic = topic;
      part.index = in.int32();
      fields(part);
    });
  });
}

void read_blobs(Reader& in, std::vector<NamedBlob>& blobs) {
  in.array([&] { blobs.push_back({in.string(), in.blob()}); });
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
  in.array([&] {
    const std::string_view name = in.string();
    const auto operation = static_cast<Operation>(with_operation ? in.int8() : 0);
    if (operation > Operation::subtract) in.fail();
    const Nullable value = in.sized(in.int16());
    changes.push_back({name, value.value_or(""), value ? operation : Operation::remove});
  });
}

// The body only names the client's software.
RequestBody read_api_versions(Reader& in, int /*version*/) {
  in.bytes(in.rest().size());
  return ApiVersionsRequest{};
}

RequestBody read_sasl_handshake(Reader& in, int /*version*/) { return SaslHandshakeRequest{in.string()}; }

RequestBody read_sasl_authenticate(Reader& in, int /*version*/) { return SaslAuthenticateRequest{in.blob()}; }

RequestBody read_metadata(Reader& in, int version) {
  MetadataRequest request;
  const bool listed = in.array([&] { request.topics.push_back(in.string()); });
  request.all = !listed || (version == 0 && request.topics.empty());
  if (version >= 4) request.may_create = in.int8() != 0;
  if (version >= 8) in.bytes(2);  // whether to include authorized operations
  return request;
}

RequestBody read_create_topics(Reader& in, int version) {
  CreateTopicsRequest request;
  in.array([&] {
    NewTopic topic{in.string(), in.int32(), in.int16()};
    in.array([&] {
      topic.assigned = true;
      in.int32();
      in.array([&] { in.int32(); });
    });
    read_config_changes(in, topic.configs, false);
    request.topics.push_back(std::move(topic));
  });
  in.int32();  // timeout
  if (version >= 1) request.validate_only = in.int8() != 0;
  return request;
}

RequestBody read_create_partitions(Reader& in, int /*version*/) {
  CreateTopicsRequest request;
  in.array([&] {
    NewTopic topic{in.string(), in.int32()};
    in.array([&] {
      topic.assigned = true;
      in.array([&] { in.int32(); });
    });
    request.topics.push_back(std::move(topic));
  });
  in.int32();  // timeout
  request.validate_only = in.int8() != 0;
  return request;
}

RequestBody read_names(Reader& in, int /*version*/) {
  NamesRequest request;
  in.array([&] { request.names.push_back(in.string()); });
  return request;
}

RequestBody read_delete_topics(Reader& in, int version) {
  RequestBody request = read_names(in, version);
  in.int32();  // timeout
  return request;
}

RequestBody read_list_groups(Reader& /*in*/, int /*version*/) { return NamesRequest{}; }

RequestBody read_describe_groups(Reader& in, int version) {
  RequestBody request = read_names(in, version);
  if (version >= 3) in.int8();  // whether to include authorized operations
  return request;
}

// It has only tagged fields, and whether to include authorized operations.
RequestBody read_describe_cluster(Reader& in, int /*version*/) {
  in.bytes(in.rest().size());
  return DescribeClusterRequest{};
}

RequestBody read_describe_configs(Reader& in, int version) {
  ConfigsRequest request;
  in.array([&] {
    ConfigResource resource{in.int8(), in.string()};
    in.array([&] { resource.configs.push_back({in.string(), {}}); });
    request.resources.push_back(std::move(resource));
  });
  if (version >= 1) in.int8();  // whether to include synonyms
  return request;
}

template <bool Incremental>
RequestBody read_alter_configs(Reader& in, int /*version*/) {
  ConfigsRequest request;
  in.array([&] {
    ConfigResource resource{in.int8(), in.string()};
    read_config_changes(in, resource.configs, Incremental);
    request.resources.push_back(std::move(resource));
  });
  request.validate_only = in.int8() != 0;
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

RequestBody read_init_producer_id(Reader& in, int /*version*/) {
  const InitProducerIdRequest request{!in.string().empty()};
  in.int32();  // transaction timeout
  return request;
}

RequestBody read_fetch(Reader& in, int version) {
  FetchRequest request;
  in.int32();  // replica
  request.wait_ms = in.int32();
  request.bytes_min = in.int32();
  if (version >= 3) request.bytes_max = in.int32();
  if (version >= 4) in.int8();  // isolation level
  if (version >= 7) {
    request.session = in.int32();
    in.int32();  // session epoch
  }
  read_parts(in, request.parts, [&](FetchRequest::Part& part) {
    if (version >= 9) in.int32();  // leader epoch
    part.offset = in.int64();
    if (version >= 5) in.int64();  // log start offset
    part.bytes_max = in.int32();
  });
  std::vector<PartitionName> forgotten;
  if (version >= 7) read_parts(in, forgotten, [](PartitionName&) {});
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
  return FindCoordinatorRequest{in.string(), version == 0 || in.int8() == 0};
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
  return request;
}

RequestBody read_sync_group(Reader& in, int version) {
  SyncGroupRequest request{read_sender(in, version >= 3), {}};
  read_blobs(in, request.assignments);
  return request;
}

RequestBody read_heartbeat(Reader& in, int version) {
  return HeartbeatRequest{read_sender(in, version >= 3)};
}

RequestBody read_leave_group(Reader& in, int version) {
  LeaveGroupRequest request{in.string(), {}};
  if (version >= 3)
    in.array([&] { request.members.push_back({request.group, in.string(), in.string()}); });
  else
    request.members.push_back({request.group, in.string(), {}});
  return request;
}

RequestBody read_offset_commit(Reader& in, int version) {
  OffsetCommitRequest request;
  request.sender = version >= 1 ? read_sender(in, version >= 7) : Sender{in.string(), {}, {}};
  if (version >= 2 && version <= 4) in.int64();  // retention time
  read_parts(in, request.parts, [&](OffsetCommitRequest::Part& part) {
    part.offset = in.int64();
    if (version >= 6) in.int32();  // leader epoch
    if (version == 1) in.int64();  // commit time
    part.metadata = in.string();
  });
  return request;
}

RequestBody read_offset_fetch(Reader& in, int /*version*/) {
  OffsetFetchRequest request;
  request.group = in.string();
  request.all = !read_parts(in, request.parts, [](PartitionName&) {});
  return request;
}

struct OfferedApi {
  Api api;
  std::int16_t version_max;
  RequestBody (*read)(Reader&, int);
};

constexpr std::int16_t api_versions_max = 3;

// Each is offered from version 0 on. Otherwise librdkafka turns features off, such as compression.
constexpr std::array<OfferedApi, 26> offered_apis{{
    {Api::produce, 8, read_produce},
    {Api::fetch, 11, read_fetch},
    {Api::list_offsets, 5, read_list_offsets},
    {Api::metadata, 8, read_metadata},
    {Api::offset_commit, 7, read_offset_commit},
    {Api::offset_fetch, 5, read_offset_fetch},
    {Api::find_coordinator, 2, read_find_coordinator},
    {Api::join_group, 5, read_join_group},
    {Api::heartbeat, 3, read_heartbeat},
    {Api::leave_group, 3, read_leave_group},
    {Api::sync_group, 3, read_sync_group},
    {Api::sasl_handshake, 1, read_sasl_handshake},
    {Api::api_versions, api_versions_max, read_api_versions},
    {Api::create_topics, 4, read_create_topics},
    {Api::delete_topics, 3, read_delete_topics},
    {Api::init_producer_id, 1, read_init_producer_id},
    {Api::sasl_authenticate, 1, read_sasl_authenticate},
    {Api::describe_groups, 4, read_describe_groups},
    {Api::list_groups, 2, read_list_groups},
    {Api::delete_groups, 1, read_names},
    {Api::delete_records, 1, read_delete_records},
    {Api::create_partitions, 1, read_create_partitions},
    {Api::describe_configs, 2, read_describe_configs},
    {Api::alter_configs, 1, read_alter_configs<false>},
    {Api::incremental_alter_configs, 0, read_alter_configs<true>},
    {Api::describe_cluster, 0, read_describe_cluster},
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
  const auto* offer = std::ranges::find(offered_apis, header.api, &OfferedApi::api);
  if (offer == offered_apis.end() || header.version < 0 ||
      (header.version > offer->version_max && header.api != Api::api_versions))
    return failure(" is not offered");
  body = offer->read(in, header.version);
  return in.ok() && in.rest().empty() ? std::string{} : failure(" is malformed, or has too many elements");
}

std::string api_versions_response(std::int16_t version) {
  const bool known = version <= api_versions_max, flexible = version == api_versions_max;
  Writer out;
  out.code(known ? Code::none : Code::unsupported_version);
  if (flexible)
    out.int8(offered_apis.size() + 1);
  else
    out.count(offered_apis.size());
  for (const OfferedApi& offer : offered_apis) {
    out.int16(static_cast<std::int16_t>(offer.api)).int16(0).int16(offer.version_max);
    if (flexible) out.int8(0);  // no tagged fields
  }
  out.throttle(known && version >= 1);
  if (flexible) out.int8(0);
  return out.take();
}

}  // namespace boato::gateway::kafka
