// SPDX-License-Identifier: Apache-2.0
#include "node/gateway/kafka/topic_api.hpp"

#include "node/gateway/kafka/catalog.hpp"

#include <set>

namespace boato::gateway::kafka {
namespace {

constexpr std::int16_t replicas_max = 9;

struct Described {
  std::string name;
  Code code = Code::none;
  std::int32_t partitions = 0;
};

Refusal topic_refusal(const Error& error, Code otherwise) {
  switch (error.code) {
    case Errc::no_such: return {Code::unknown_topic_or_partition, error.detail};
    case Errc::bad_name: return {Code::invalid_topic, error.detail};
    case Errc::not_allowed: return {Code::topic_authorization_failed, error.detail};
    default: return {otherwise, error.detail};
  }
}

// A missing topic is created if there is a plan.
Async<Described> describe_topic(AsyncPeer& peer, const User& user, std::string name,
                                const std::optional<TopicPlan>& plan) {
  const auto failed = [&](Code code) { return Described{name, code}; };
  if (!user.may_read(name) && !user.may_write(name)) co_return failed(Code::topic_authorization_failed);
  if (!is_legal_topic(name)) co_return failed(Code::invalid_topic);
  auto layout = co_await find_layout(peer, name);
  if (!layout && layout.error().code == Errc::no_such && plan && user.may_write(name)) {
    const auto created = co_await create_topic(peer, name, plan->partitions, plan->contract);
    if (created || created.error().code == Errc::conflict)
      layout = co_await find_layout(peer, name);
    else
      layout = created.error();
  }
  if (!layout) co_return failed(topic_refusal(layout.error(), Code::leader_not_available).code);
  co_return Described{name, Code::none, layout->partitions};
}

Async<std::vector<Described>> describe_topics(AsyncPeer& peer, User user, const MetadataRequest& request,
                                              std::optional<TopicPlan> plan) {
  std::vector<Described> topics;
  if (request.all) {
    const auto known = co_await peer.topics();
    for (const auto& [name, partitions] : list_topics(known))
      if (user.may_read(name) || user.may_write(name)) topics.push_back({name, Code::none, partitions});
  }
  const std::set names(request.topics.begin(), request.topics.end());
  for (const std::string_view name : names) {
    Described topic = co_await describe_topic(peer, user, std::string{name}, plan);
    topics.push_back(std::move(topic));
  }
  co_return std::move(topics);
}

std::string metadata_response(const Call& call, const Brokers& brokers,
                              const std::vector<Described>& topics) {
  constexpr std::int32_t operations_omitted = INT32_MIN;
  Writer out;
  const std::vector<Broker> listed = brokers.listed();
  out.throttle(call.since(3)).count(listed.size());
  for (const Broker& broker : listed) {
    out.int32(broker.id).string(broker.host).int32(broker.port);
    if (call.since(1)) out.string_or_null({});  // rack
  }
  if (call.since(2)) out.string("boato");          // cluster id
  if (call.since(1)) out.int32(brokers.own_id());  // any node acts as the controller
  out.count(topics.size());
  for (const Described& topic : topics) {
    out.code(topic.code).string(topic.name);
    if (call.since(1)) out.int8(0);  // not internal
    out.int32(topic.partitions);
    for (std::int32_t index = 0; index < topic.partitions; ++index) {
      const std::int32_t leader = brokers.leader(topic.name, index);
      out.code(Code::none).int32(index).int32(leader);
      if (call.since(7)) out.int32(-1);                   // leader epoch
      out.count(1).int32(leader).count(1).int32(leader);  // replicas, and those in sync
      if (call.since(5)) out.count(0);                    // offline replicas
    }
    if (call.since(8)) out.int32(operations_omitted);
  }
  if (call.since(8)) out.int32(operations_omitted);
  return out.take();
}

// A contract has 0 where Kafka has -1, for no limit.
bool apply_topic_config(std::string_view name, std::string_view value, Contract& contract) {
  constexpr std::uint64_t milliseconds_max = std::uint64_t{100} * 365 * 24 * 3600 * 1000;
  if (name == "cleanup.policy") return value == "delete";
  const auto count = parse_count(value);
  if (!count && value != "-1") return false;
  const std::uint64_t limit = count ? std::max<std::uint64_t>(*count, 1) : 0;
  if (name == "retention.ms")
    contract.retain_for = std::chrono::milliseconds{limit > milliseconds_max ? 0 : limit};
  else if (name == "retention.bytes")
    contract.retain_bytes = limit;
  else
    return false;
  return true;
}

// Applies what the request says about the topic to the plan.
Refusal plan_requested(const NewTopic& topic, TopicPlan& plan) {
  if (!is_legal_topic(topic.name))
    return {Code::invalid_topic, "a name has 1 to 249 letters, digits, dots, underscores and hyphens"};
  if (topic.assigned) return {Code::invalid_replica_assignment, "boato chooses the replicas itself"};
  if (topic.partitions != -1) plan.partitions = topic.partitions;
  if (plan.partitions < 1 || plan.partitions > partitions_max)
    return {Code::invalid_partitions, "a topic has 1 to 1024 partitions"};
  if (topic.replicas == 0 || topic.replicas < -1 || topic.replicas > replicas_max)
    return {Code::invalid_replication_factor, "a topic has 1 to 9 replicas"};
  if (topic.replicas > 0) plan.contract.replicas = static_cast<std::uint32_t>(topic.replicas);
  for (const auto& [name, value] : topic.configs)
    if (!apply_topic_config(name, value, plan.contract))
      return {Code::invalid_config,
              std::string{name} + '=' + std::string{value} +
                  " is not offered: only retention.ms, retention.bytes and cleanup.policy=delete are"};
  return {};
}

Async<Refusal> create_requested(AsyncPeer& peer, const NewTopic& topic, TopicPlan plan, bool validate_only) {
  if (const Refusal invalid = plan_requested(topic, plan); invalid.code != Code::none) co_return invalid;
  const std::string name{topic.name};
  const auto existing = co_await find_layout(peer, name);
  if (existing) co_return Refusal{Code::topic_already_exists, "the topic already exists"};
  if (existing.error().code != Errc::no_such)
    co_return topic_refusal(existing.error(), Code::request_timed_out);
  if (validate_only) co_return Refusal{};
  const auto created = co_await create_topic(peer, name, plan.partitions, plan.contract);
  if (created) co_return Refusal{};
  const bool exists = created.error().code == Errc::conflict;
  co_return topic_refusal(created.error(), exists ? Code::topic_already_exists : Code::request_timed_out);
}

Async<std::vector<Refusal>> create_all_requested(AsyncPeer& peer, User user,
                                                 const CreateTopicsRequest& request, TopicPlan plan) {
  std::vector<Refusal> results;
  results.reserve(request.topics.size());
  for (const NewTopic& topic : request.topics) {
    Refusal result{Code::topic_authorization_failed};
    if (user.may_write(topic.name))
      result = co_await create_requested(peer, topic, plan, request.validate_only);
    results.push_back(std::move(result));
  }
  co_return std::move(results);
}

}  // namespace

TopicApi::TopicApi(Context& context, const Table& table, GroupStore& store)
    : context_{context},
      table_{table},
      store_{store},
      defaults_{static_cast<std::int32_t>(context.settings.number("kafka.partitions")),
                {.order = Order::total,
                 .durability = context.settings.durability(),
                 .retain_for = context.settings.duration("kafka.retain_for")}},
      auto_create_{context.settings.flag("kafka.auto_create")} {}

Brokers TopicApi::brokers(const Call& call) const {
  return {table_.gateways(), context_.peer.id(), call.tls, call.client->local_address()};
}

// In this class, the callback of Loop::spawn keeps the request alive for the coroutine.
void TopicApi::metadata(const CallPtr& call, const MetadataRequest& request) {
  const auto plan = auto_create_ && request.may_create ? std::optional{defaults_} : std::nullopt;
  context_.loop.spawn(describe_topics(context_.calls, call->client->user(), request, plan),
                      [this, call](const std::vector<Described>& topics) {
                        call->answer(metadata_response(*call, brokers(*call), topics));
                      });
}

void TopicApi::create_topics(const CallPtr& call, const CreateTopicsRequest& request) {
  context_.loop.spawn(create_all_requested(context_.calls, call->client->user(), request, defaults_),
                      [call, &request](const std::vector<Refusal>& results) {
                        Writer out;
                        out.throttle(call->since(2)).count(results.size());
                        for (std::size_t i = 0; i < results.size(); ++i) {
                          out.string(request.topics[i].name).code(results[i].code);
                          if (call->since(1)) out.string_or_null(results[i].detail);
                        }
                        call->answer(out.take());
                      });
}

void TopicApi::delete_topics(const CallPtr& call, const DeleteTopicsRequest& request,
                             std::vector<Code> codes) {
  while (codes.size() < request.topics.size()) {
    const std::string name{request.topics[codes.size()]};
    if (!call->client->user().may_write(name) || !is_legal_topic(name)) {
      codes.push_back(is_legal_topic(name) ? Code::topic_authorization_failed : Code::invalid_topic);
      continue;
    }
    const auto next = [this, call, &request, codes](Code code) {
      std::vector<Code> more = codes;
      more.push_back(code);
      delete_topics(call, request, std::move(more));
    };
    // A repeated request also erases offsets that an interrupted one has left.
    return context_.loop.spawn(
        delete_topic(context_.calls, name), [this, name, next](const Result<void>& deleted) {
          const Code code = deleted ? Code::none
                            : deleted.error().code == Errc::conflict
                                ? Code::invalid_request
                                : topic_refusal(deleted.error(), Code::request_timed_out).code;
          if (code != Code::none && code != Code::unknown_topic_or_partition) return next(code);
          store_.forget_topic(name, [next, code](bool done) { next(done ? code : Code::request_timed_out); });
        });
  }
  Writer out;
  out.throttle(call->since(1)).count(codes.size());
  for (std::size_t i = 0; i < codes.size(); ++i) out.string(request.topics[i]).code(codes[i]);
  call->answer(out.take());
}

}  // namespace boato::gateway::kafka
