// SPDX-License-Identifier: Apache-2.0
#include "node/gateway/kafka/topic_api.hpp"

#include <boato/compaction.hpp>

#include "node/gateway/kafka/log_reads.hpp"

namespace boato::gateway::kafka {
namespace {

// `own` are the values that differ from the defaults, or were set.
void write_configs(const Call& call, const ConfigResource& resource, const Configs& own,
                   const Configs& defaults, Writer& out) {
  constexpr std::int8_t source_topic = 1, source_default = 5;
  Configs shown = own;
  shown.insert(defaults.begin(), defaults.end());
  std::erase_if(shown, [&](const auto& config) {
    return !resource.configs.empty() &&
           std::ranges::count(resource.configs, config.first, &ConfigChange::name) == 0;
  });
  out.count(shown.size());
  for (const auto& [name, value] : shown) {
    const bool is_default = !own.contains(name);
    out.string(name).string(value).int8(resource.type == ConfigResource::broker ? 1 : 0);  // read-only
    if (call.since(1))
      out.int8(is_default ? source_default : source_topic);
    else
      out.int8(is_default ? 1 : 0);
    out.int8(0);                      // not sensitive
    if (call.since(1)) out.count(0);  // synonyms
  }
}

}  // namespace

Async<std::string> TopicApi::create_topics(const Call& call, const CreateTopicsRequest& request) {
  const bool extends = call.header.api == Api::create_partitions;
  Writer out;
  out.throttle(extends || call.since(2)).count(request.topics.size());
  for (const NewTopic& topic : request.topics) {
    Refusal result{Code::topic_authorization_failed};
    auto work =
        extends ? admin_.extend(topic, request.validate_only) : admin_.create(topic, request.validate_only);
    if (call.client->user().may_write(topic.name)) result = co_await work;
    out.string(topic.name).code(result.code);
    if (extends || call.since(1)) out.string_or_null(result.detail);
  }
  co_return out.take();
}

Async<std::string> TopicApi::delete_topics(const Call& call, const NamesRequest& request) {
  Writer out;
  out.throttle(call.since(1)).count(request.names.size());
  for (const std::string_view name : request.names) {
    Refusal result{Code::topic_authorization_failed};
    if (call.client->user().may_write(name)) result = co_await admin_.remove(name);
    out.string(name).code(result.code);
  }
  co_return out.take();
}

Async<Result<TopicLayout, Refusal>> TopicApi::find_resource(const ConfigResource& resource, bool allowed) {
  if (resource.type != ConfigResource::topic)
    co_return Refusal{Code::invalid_request,
                      "only topics have settings; a node's are in its configuration file"};
  if (!allowed) co_return Refusal{Code::topic_authorization_failed};
  if (!is_legal_topic(resource.name)) co_return Refusal{Code::invalid_topic};
  const auto refreshed = co_await table_.await_refresh();
  if (!refreshed) co_return Refusal{Code::request_timed_out, refreshed.error().detail};
  auto layout = co_await find_layout(context_.calls, std::string{resource.name});
  if (!layout) co_return topic_refusal(layout.error());
  co_return std::move(*layout);
}

Configs TopicApi::broker_configs() const {
  return {{"auto.create.topics.enable", context_.settings.flag("kafka.auto_create") ? "true" : "false"},
          {"default.replication.factor", std::to_string(Contract{}.replicas)},
          {"delete.topic.enable", "true"},
          {"log.cleanup.policy", "delete"},
          {"log.retention.ms", settings_.defaults().at("retention.ms")},
          {"message.max.bytes", settings_.defaults().at("max.message.bytes")},
          {"num.partitions", std::to_string(context_.settings.number("kafka.partitions"))}};
}

Async<std::string> TopicApi::describe_configs(const Call& call, const ConfigsRequest& request) {
  Writer out;
  out.throttle(true).count(request.resources.size());
  for (const ConfigResource& resource : request.resources) {
    const User& user = call.client->user();
    const auto layout =
        co_await find_resource(resource, user.may_read(resource.name) || user.may_write(resource.name));
    const bool is_broker = resource.type == ConfigResource::broker;
    const Refusal refusal = layout || is_broker ? Refusal{} : layout.error();
    out.code(refusal.code).string_or_null(refusal.detail).int8(resource.type).string(resource.name);
    if (layout)
      write_configs(call, resource, settings_.of(resource.name, layout->contract), settings_.defaults(), out);
    else
      write_configs(call, resource, {}, is_broker ? broker_configs() : Configs{}, out);
  }
  co_return out.take();
}

Async<Refusal> TopicApi::alter(const ConfigResource& resource, TopicLayout layout, bool incremental,
                               bool validate_only) {
  const std::string topic{resource.name};
  const Contract& present = layout.contract;
  Configs configs = settings_.of(topic, present);
  if (!incremental)
    std::erase_if(configs, [](const auto& config) { return config.first != "cleanup.policy"; });
  if (const Refusal invalid = change_configs(configs, resource.configs); invalid.code != Code::none)
    co_return invalid;
  const Contract wanted = settings_.contract_for(configs);
  if (is_compacted(wanted) != is_compacted(present))
    co_return Refusal{Code::invalid_config, "cleanup.policy cannot change between delete and compact"};
  if (validate_only) co_return Refusal{};
  const ContractChange change{wanted.retain_for, wanted.retain_bytes};
  for (std::int32_t index = layout.partitions; index-- > 0;) {
    if (wanted.retain_for == present.retain_for && wanted.retain_bytes == present.retain_bytes) break;
    const auto updated = co_await context_.calls.update_topic(layout.log_name(topic, index), change);
    if (!updated) co_return topic_refusal(updated.error());
  }
  const auto stored = co_await settings_.store(topic, configs, present);
  co_return stored ? Refusal{} : Refusal{Code::request_timed_out, stored.error().detail};
}

Async<std::string> TopicApi::alter_configs(const Call& call, const ConfigsRequest& request) {
  const bool incremental = call.header.api == Api::incremental_alter_configs;
  Writer out;
  out.throttle(true).count(request.resources.size());
  for (const ConfigResource& resource : request.resources) {
    const auto layout = co_await find_resource(resource, call.client->user().may_write(resource.name));
    Refusal result = layout ? Refusal{} : layout.error();
    if (layout) result = co_await alter(resource, *layout, incremental, request.validate_only);
    out.code(result.code).string_or_null(result.detail).int8(resource.type).string(resource.name);
  }
  co_return out.take();
}

Async<Code> TopicApi::delete_before(const DeleteRecordsRequest::Part& part) {
  if (!is_legal_topic(part.topic) || part.index < 0) co_return Code::unknown_topic_or_partition;
  PartitionLog log{context_.calls, part.topic, part.index};
  const auto topic = co_await log.open();
  if (!topic) co_return read_error_code(topic.error());
  if (is_compacted(topic->contract())) co_return Code::policy_violation;
  const auto bounds = co_await context_.calls.bounds(*topic, std::nullopt);
  if (!bounds) co_return Code::request_timed_out;
  const auto end = static_cast<std::int64_t>(bounds->last);
  if (part.offset < -1 || part.offset > end) co_return Code::offset_out_of_range;
  const auto raised = co_await settings_.raise_start(part, part.offset == -1 ? end : part.offset);
  co_return raised ? Code::none : Code::request_timed_out;
}

Async<std::string> TopicApi::delete_records(const Call& call, const DeleteRecordsRequest& request) {
  std::vector<Code> codes;
  for (const DeleteRecordsRequest::Part& part : request.parts) {
    Code code = Code::topic_authorization_failed;
    if (call.client->user().may_write(part.topic)) code = co_await delete_before(part);
    codes.push_back(code);
  }
  Writer out;
  out.throttle(true).by_topic(request.parts, [&](std::size_t i) {
    out.int64(codes[i] == Code::none ? settings_.start(request.parts[i]) : -1).code(codes[i]);
  });
  co_return out.take();
}

}  // namespace boato::gateway::kafka
