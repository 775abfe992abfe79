// SPDX-License-Identifier: Apache-2.0
#include "node/gateway/kafka/topic_api.hpp"

namespace boato::gateway::kafka {
namespace {

Refusal check_config_resource(const ConfigResource& resource, bool allowed) {
  if (resource.type != ConfigResource::topic)
    return {Code::invalid_request, "only topics have settings; a node's are in its configuration file"};
  if (!allowed) return {Code::topic_authorization_failed};
  return {is_legal_topic(resource.name) ? Code::none : Code::invalid_topic};
}

}  // namespace

Async<std::string> TopicApi::create_topics(const Call& call, const CreateTopicsRequest& request) {
  std::vector<TopicOutcome> outcomes;
  for (const NewTopic& topic : request.topics) {
    TopicOutcome outcome{std::string{topic.name}, {Code::topic_authorization_failed}};
    if (call.client->user().may_write(topic.name))
      outcome = co_await admin_.create(topic, request.validate_only);
    outcomes.push_back(std::move(outcome));
  }
  co_return create_topics_response(call.header, outcomes);
}

Async<std::string> TopicApi::add_partitions(const Call& call, const CreateTopicsRequest& request) {
  std::vector<TopicOutcome> outcomes;
  for (const NewTopic& topic : request.topics) {
    Refusal result{Code::topic_authorization_failed};
    if (call.client->user().may_write(topic.name))
      result = co_await admin_.extend(topic, request.validate_only);
    outcomes.push_back({std::string{topic.name}, result});
  }
  co_return create_partitions_response(call.header, outcomes);
}

Async<std::string> TopicApi::delete_topics(const Call& call, const DeleteTopicsRequest& request) {
  const auto refreshed = co_await table_.await_refresh();
  std::vector<TopicOutcome> outcomes;
  for (const TopicReference& topic : request.topics) {
    const std::string id{topic.id}, name = id.empty() ? std::string{topic.name} : ids_.name_of(id);
    TopicOutcome outcome{std::string{topic.name}, {Code::topic_authorization_failed}, id};
    if (!id.empty() && !topic.name.empty()) {
      outcome.refusal = {Code::invalid_request, "give the topic's name or its ID, not both"};
    } else if (!id.empty() && name.empty()) {
      outcome.refusal = {refreshed ? Code::unknown_topic_id : Code::request_timed_out};
    } else if (call.client->user().may_write(name)) {
      outcome = {name, {}, ids_.id_of(name)};
      outcome.refusal = co_await admin_.remove(name, id);
    }
    outcomes.push_back(std::move(outcome));
  }
  co_return delete_topics_response(call.header, outcomes);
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

Async<ResourceOutcome> TopicApi::describe(const ConfigResource& resource, bool allowed) {
  if (resource.type == ConfigResource::broker)
    co_return ResourceOutcome{resource.type, resource.name, {}, config_entries({}, broker_configs())};
  ResourceOutcome outcome{resource.type, resource.name, check_config_resource(resource, allowed)};
  if (outcome.refusal.code != Code::none) co_return outcome;
  const auto refreshed = co_await table_.await_refresh();
  if (!refreshed)
    co_return ResourceOutcome{
        resource.type, resource.name, {Code::request_timed_out, refreshed.error().detail}};
  const auto layout = co_await ids_.find(std::string{resource.name});
  if (layout)
    outcome.configs = config_entries(settings_.of(resource.name, layout->contract), settings_.defaults());
  else
    outcome.refusal = topic_refusal(layout.error());
  co_return outcome;
}

Async<std::string> TopicApi::describe_configs(const Call& call, const ConfigsRequest& request) {
  std::vector<ResourceOutcome> outcomes;
  for (const ConfigResource& resource : request.resources) {
    const User& user = call.client->user();
    ResourceOutcome outcome =
        co_await describe(resource, user.may_read(resource.name) || user.may_write(resource.name));
    std::erase_if(outcome.configs, [&](const ConfigEntry& config) {
      return !resource.configs.empty() &&
             std::ranges::count(resource.configs, config.name, &ConfigChange::name) == 0;
    });
    outcomes.push_back(std::move(outcome));
  }
  co_return describe_configs_response(call.header, outcomes, request.with_synonyms);
}

Async<std::string> TopicApi::alter_configs(const Call& call, const ConfigsRequest& request) {
  const bool incremental = call.header.api == Api::incremental_alter_configs;
  std::vector<ResourceOutcome> outcomes;
  for (const ConfigResource& resource : request.resources) {
    Refusal result = check_config_resource(resource, call.client->user().may_write(resource.name));
    if (result.code == Code::none)
      result = co_await admin_.alter(resource, incremental, request.validate_only);
    outcomes.push_back({resource.type, resource.name, result});
  }
  co_return alter_configs_response(call.header, outcomes);
}

Async<std::string> TopicApi::delete_records(const Call& call, const DeleteRecordsRequest& request) {
  std::vector<TimedOffset> starts;
  for (const DeleteRecordsRequest::Part& part : request.parts) {
    TimedOffset start{Code::topic_authorization_failed};
    if (call.client->user().may_write(part.topic)) start = co_await cleaner_.delete_records(part);
    starts.push_back(start);
  }
  co_return delete_records_response(call.header, request, starts);
}

}  // namespace boato::gateway::kafka
