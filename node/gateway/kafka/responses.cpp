// SPDX-License-Identifier: Apache-2.0
#include "node/gateway/kafka/responses.hpp"

namespace boato::gateway::kafka {
namespace {

constexpr std::int32_t no_leader_epoch = -1;

// Writes an array of topics, each with an array of partitions. `results[i]` belongs to `parts[i]`, and
// `fields` writes what follows the partition's index.
template <class Part, class Outcome, class F>
void write_parts(Writer& out, const std::vector<Part>& parts, const std::vector<Outcome>& results,
                 const F& fields, bool by_id = false) {
  std::vector<std::size_t> ends;
  for (std::size_t i = 1; i <= results.size(); ++i)
    if (i == results.size() || parts[i].topic != parts[i - 1].topic) ends.push_back(i);
  std::size_t at = 0;
  out.structs(ends, [&](std::size_t end) {
    if (by_id)
      out.uuid(parts[at].topic);
    else
      out.string(parts[at].topic);
    out.structs(std::span{results}.subspan(at, end - at), [&](const Outcome& result) {
      out.int32(parts[at++].index);
      fields(result);
    });
  });
}

Writer& write_broker(const Broker& broker, Writer& out) {
  return out.int32(broker.id).string(broker.host).int32(broker.port);
}

void write_brokers(const std::vector<Broker>& brokers, bool with_rack, Writer& out) {
  out.structs(brokers, [&](const Broker& broker) {
    write_broker(broker, out);
    if (with_rack) out.string_or_null({});
  });
}

Writer& write_resource(const ResourceOutcome& resource, Writer& out) {
  return out.code(resource.refusal.code)
      .string_or_null(resource.refusal.detail)
      .int8(resource.type)
      .string(resource.name);
}

}  // namespace

// The response to ApiVersions has no tagged fields here, so that every client can read it.
std::string response_header(const RequestHeader& to) {
  return Writer{to.flexible && to.api != Api::api_versions}.int32(to.correlation).finish();
}

// A version that is too new gets UNSUPPORTED_VERSION in the layout of version 0.
std::string api_versions_response(const RequestHeader& to) {
  const bool known = to.version <= api_versions_max;
  Writer out{to.flexible};
  out.code(known ? Code::none : Code::unsupported_version)
      .structs(offered_apis(), [&](const OfferedApi& offer) {
        out.int16(static_cast<std::int16_t>(offer.api)).int16(0).int16(offer.version_max);
      });
  return out.throttle(known && to.since(1)).finish();
}

std::string sasl_handshake_response(Code code, const std::vector<std::string_view>& mechanisms) {
  Writer out;
  out.code(code).count(mechanisms.size());
  for (const std::string_view mechanism : mechanisms) out.string(mechanism);
  return out.finish();
}

std::string sasl_authenticate_response(const RequestHeader& to, const Refusal& refusal,
                                       std::string_view token) {
  Writer out{to.flexible};
  out.code(refusal.code).string_or_null(refusal.detail).blob(token);
  if (to.since(1)) out.int64(0);  // the session does not expire
  return out.finish();
}

std::string metadata_response(const RequestHeader& to, const ClusterDescription& cluster,
                              const std::vector<TopicDescription>& topics) {
  Writer out{to.flexible};
  out.throttle(to.since(3));
  write_brokers(cluster.brokers, to.since(1), out);
  if (to.since(2)) out.string_or_null(cluster.id);
  if (to.since(1)) out.int32(cluster.controller);
  out.structs(topics, [&](const TopicDescription& topic) {
    out.code(topic.code);
    if (to.since(12) && !topic.id.empty())
      out.string_or_null(topic.name);
    else
      out.string(topic.name);
    if (to.since(10)) out.uuid(topic.id);
    if (to.since(1)) out.flag(topic.internal);
    out.structs(topic.partitions, [&](const TopicDescription::Part& part) {
      out.code(Code::none).int32(part.index).int32(part.leader);
      if (to.since(7)) out.int32(no_leader_epoch);
      out.numbers(part.replicas).numbers(part.in_sync);
      if (to.since(5)) out.numbers(part.offline);
    });
    if (to.since(8)) out.int32(topic.rights);
  });
  if (to.since(8) && !to.since(11)) out.int32(cluster.rights);
  return out.finish();
}

std::string describe_cluster_response(const RequestHeader& to, Code code, const ClusterDescription& cluster) {
  Writer out{to.flexible};
  out.throttle(true).code(code).string_or_null({}).string(cluster.id).int32(cluster.controller);
  write_brokers(cluster.brokers, true, out);
  return out.int32(cluster.rights).finish();
}

std::string create_topics_response(const RequestHeader& to, const std::vector<TopicOutcome>& topics) {
  Writer out{to.flexible};
  out.throttle(to.since(2)).structs(topics, [&](const TopicOutcome& topic) {
    out.string(topic.name);
    if (to.since(7)) out.uuid(topic.id);
    out.code(topic.refusal.code);
    if (to.since(1)) out.string_or_null(topic.refusal.detail);
    if (!to.since(5)) return;
    out.int32(topic.partitions).int16(topic.replicas).structs(topic.configs, [&](const ConfigEntry& config) {
      out.string(config.name).string(config.values.front().text).flag(false);  // not read-only
      out.int8(config.values.front().source).flag(false);                      // not sensitive
    });
  });
  return out.finish();
}

std::string create_partitions_response(const RequestHeader& to, const std::vector<TopicOutcome>& topics) {
  Writer out{to.flexible};
  out.throttle(true).structs(topics, [&](const TopicOutcome& topic) {
    out.string(topic.name).code(topic.refusal.code).string_or_null(topic.refusal.detail);
  });
  return out.finish();
}

std::string delete_topics_response(const RequestHeader& to, const std::vector<TopicOutcome>& topics) {
  Writer out{to.flexible};
  out.throttle(to.since(1)).structs(topics, [&](const TopicOutcome& topic) {
    if (to.since(6) && !topic.id.empty())
      out.string_or_null(topic.name);
    else
      out.string(topic.name);
    if (to.since(6)) out.uuid(topic.id);
    out.code(topic.refusal.code);
    if (to.since(5)) out.string_or_null(topic.refusal.detail);
  });
  return out.finish();
}

std::string describe_configs_response(const RequestHeader& to, const std::vector<ResourceOutcome>& resources,
                                      bool with_synonyms) {
  Writer out{to.flexible};
  out.throttle(true).structs(resources, [&](const ResourceOutcome& resource) {
    write_resource(resource, out).structs(resource.configs, [&](const ConfigEntry& config) {
      const ConfigEntry::Setting& value = config.values.front();
      out.string(config.name).string(value.text).flag(resource.type == ConfigResource::broker);  // read-only
      if (to.since(1))
        out.int8(value.source);
      else
        out.flag(value.source == ConfigEntry::from_default);
      out.flag(false);  // not sensitive
      if (to.since(1))
        out.structs(std::span{config.values}.first(with_synonyms ? config.values.size() : 0),
                    [&](const ConfigEntry::Setting& synonym) {
                      out.string(config.name).string(synonym.text).int8(synonym.source);
                    });
      if (to.since(3)) out.int8(0).string_or_null({});  // no type and no documentation
    });
  });
  return out.finish();
}

std::string alter_configs_response(const RequestHeader& to, const std::vector<ResourceOutcome>& resources) {
  Writer out{to.flexible};
  out.throttle(true).structs(resources,
                             [&](const ResourceOutcome& resource) { write_resource(resource, out); });
  return out.finish();
}

std::string delete_records_response(const RequestHeader& to, const DeleteRecordsRequest& request,
                                    const std::vector<TimedOffset>& starts) {
  Writer out{to.flexible};
  write_parts(out.throttle(true), request.parts, starts,
              [&](const TimedOffset& start) { out.int64(start.offset).code(start.code); });
  return out.finish();
}

std::string produce_response(const RequestHeader& to, const ProduceRequest& request,
                             const std::vector<Appended>& results) {
  Writer out{to.flexible};
  write_parts(out, request.parts, results, [&](const Appended& result) {
    const bool refused = result.refusal.code != Code::none;
    out.code(result.refusal.code).int64(refused ? -1 : result.offset);
    if (to.since(2)) out.int64(refused ? -1 : result.append_time);
    if (to.since(5)) out.int64(result.log_start);
    if (to.since(8)) out.count(0).string_or_null(result.refusal.detail);  // no errors of single records
  });
  return out.throttle(to.since(1)).finish();
}

std::string init_producer_id_response(const RequestHeader& to, Code code, std::int64_t id) {
  return Writer{to.flexible}.throttle(true).code(code).int64(id).int16(code == Code::none ? 0 : -1).finish();
}

std::string fetch_response(const RequestHeader& to, Code code, const FetchRequest& request,
                           const std::vector<FetchedPart>& parts) {
  Writer out{to.flexible};
  out.throttle(to.since(1));
  if (to.since(7)) out.code(code).int32(0);  // no fetch session
  const auto fields = [&](const FetchedPart& part) {
    out.code(part.code).int64(part.end);
    if (to.since(4)) out.int64(part.end);  // last stable offset
    if (to.since(5)) out.int64(part.start);
    if (to.since(4)) out.count(0);    // aborted transactions
    if (to.since(11)) out.int32(-1);  // preferred replica
    out.blob(part.batches);
  };
  write_parts(out, request.parts, parts, fields, request.by_id);
  return out.finish();
}

std::string list_offsets_response(const RequestHeader& to, const ListOffsetsRequest& request,
                                  const std::vector<TimedOffset>& results) {
  Writer out{to.flexible};
  write_parts(out.throttle(to.since(2)), request.parts, results, [&](const TimedOffset& found) {
    out.code(found.code);
    if (to.since(1))
      out.int64(found.time).int64(found.offset);
    else if (found.offset >= 0)
      out.count(1).int64(found.offset);
    else
      out.count(0);
    if (to.since(4)) out.int32(no_leader_epoch);
  });
  return out.finish();
}

std::string find_coordinator_response(const RequestHeader& to, const std::vector<FoundCoordinator>& all) {
  Writer out{to.flexible};
  out.throttle(to.since(1));
  if (to.since(4)) {
    out.structs(all, [&](const FoundCoordinator& found) {
      write_broker(found.broker, out.string(found.key))
          .code(found.refusal.code)
          .string_or_null(found.refusal.detail);
    });
  } else {
    out.code(all.front().refusal.code);
    if (to.since(1)) out.string_or_null(all.front().refusal.detail);
    write_broker(all.front().broker, out);
  }
  return out.finish();
}

std::string join_group_response(const RequestHeader& to, const Joined& joined,
                                std::string_view protocol_type) {
  Writer out{to.flexible};
  out.throttle(to.since(2)).code(joined.code).int32(joined.generation);
  if (to.since(7))
    out.string_or_null(joined.code == Code::none ? protocol_type : "").string_or_null(joined.protocol);
  else
    out.string(joined.protocol);
  out.string(joined.leader);
  if (to.since(9)) out.flag(joined.skip_assignment);
  out.string(joined.member).structs(joined.members, [&](const Joined::Entry& entry) {
    out.string(entry.member);
    if (to.since(5)) out.string_or_null(entry.instance);
    out.blob(entry.metadata);
  });
  return out.finish();
}

std::string sync_group_response(const RequestHeader& to, const Synced& synced) {
  Writer out{to.flexible};
  out.throttle(to.since(1)).code(synced.code);
  if (to.since(5)) out.string_or_null(synced.protocol_type).string_or_null(synced.protocol);
  return out.blob(synced.assignment).finish();
}

std::string heartbeat_response(const RequestHeader& to, Code code) {
  return Writer{to.flexible}.throttle(to.since(1)).code(code).finish();
}

std::string leave_group_response(const RequestHeader& to, Code code,
                                 const std::vector<std::pair<Sender, Code>>& members) {
  Writer out{to.flexible};
  out.throttle(to.since(1)).code(to.since(3) || members.empty() ? code : members.front().second);
  if (to.since(3))
    out.structs(members, [&](const auto& left) {
      out.string(left.first.member).string_or_null(left.first.instance).code(left.second);
    });
  return out.finish();
}

std::string offset_commit_response(const RequestHeader& to, const OffsetCommitRequest& request,
                                   const std::vector<Code>& codes) {
  Writer out{to.flexible};
  write_parts(out.throttle(to.since(3)), request.parts, codes, [&](Code code) { out.code(code); });
  return out.finish();
}

std::string offset_fetch_response(const RequestHeader& to, const std::vector<GroupOffsets>& groups) {
  Writer out{to.flexible};
  out.throttle(to.since(3));
  const auto fields = [&](const GroupOffsets& group) {
    if (to.since(8)) out.string(group.name);
    write_parts(out, group.offsets, group.offsets, [&](const CommittedOffset& offset) {
      out.int64(offset.offset);
      if (to.since(5)) out.int32(no_leader_epoch);
      out.string(offset.metadata).code(offset.code);
    });
    if (to.since(2)) out.code(group.code);
  };
  if (to.since(8))
    out.structs(groups, fields);
  else
    fields(groups.front());
  return out.finish();
}

std::string list_groups_response(const RequestHeader& to, Code code,
                                 const std::vector<GroupDescription>& groups) {
  Writer out{to.flexible};
  out.throttle(to.since(1)).code(code).structs(groups, [&](const GroupDescription& group) {
    out.string(group.name).string(group.protocol_type);
    if (to.since(4)) out.string(group.state);
  });
  return out.finish();
}

std::string describe_groups_response(const RequestHeader& to, const std::vector<GroupDescription>& groups,
                                     std::int32_t rights) {
  Writer out{to.flexible};
  out.throttle(to.since(1)).structs(groups, [&](const GroupDescription& group) {
    out.code(group.code)
        .string(group.name)
        .string(group.state)
        .string(group.protocol_type)
        .string(group.protocol);
    out.structs(group.members, [&](const GroupDescription::Entry& member) {
      out.string(member.id);
      if (to.since(4)) out.string_or_null(member.instance);
      out.string(member.client).string(member.host).blob(member.metadata).blob(member.assignment);
    });
    if (to.since(3)) out.int32(group.code == Code::none ? rights : operations_omitted);
  });
  return out.finish();
}

std::string delete_groups_response(const RequestHeader& to, const std::vector<GroupDescription>& groups) {
  Writer out{to.flexible};
  out.throttle(true).structs(groups,
                             [&](const GroupDescription& group) { out.string(group.name).code(group.code); });
  return out.finish();
}

}  // namespace boato::gateway::kafka
