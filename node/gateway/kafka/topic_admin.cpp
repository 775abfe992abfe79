// SPDX-License-Identifier: Apache-2.0
#include "node/gateway/kafka/topic_admin.hpp"

namespace boato::gateway::kafka {
namespace {

constexpr std::int16_t replicas_max = 9;
constexpr auto claim_within = std::chrono::seconds{20};
constexpr auto claim_retry = std::chrono::milliseconds{10};

Refusal check_partitions(const NewTopic& topic) {
  if (!is_legal_topic(topic.name) || topic.name == offsets_topic)
    return {Code::invalid_topic, "a name has 1 to 249 letters, digits, dots, underscores and hyphens"};
  if (topic.assigned) return {Code::invalid_replica_assignment, "boato chooses the replicas itself"};
  if (topic.partitions < 1 || topic.partitions > partitions_max)
    return {Code::invalid_partitions, "a topic has 1 to 1024 partitions"};
  return {};
}

}  // namespace

// A claim ends with its gateway. One that names this gateway may be left from an earlier run.
bool TopicAdmin::is_held(const std::string& key) const {
  const TableEntry* entry = table_.find(key);
  const auto holds = [&](const Member& gateway) {
    return gateway.id != context_.peer.id() && to_text(gateway.id) == entry->value;
  };
  return claimed_.contains(key) || (entry && std::ranges::any_of(table_.gateways(), holds));
}

Async<Result<std::uint64_t>> TopicAdmin::claim(const std::string& key) {
  for (const auto deadline = std::chrono::steady_clock::now() + claim_within;
       std::chrono::steady_clock::now() < deadline;) {
    if (is_held(key)) {
      co_await context_.loop.sleep(claim_retry);
      continue;
    }
    const TableEntry* entry = table_.find(key);
    std::vector<TableChange> changes{{key, to_text(context_.peer.id()), entry ? entry->version : 0}};
    claimed_.insert(key);
    const auto written = co_await table_.await_write(std::move(changes));
    if (!written) claimed_.erase(key);
    if (written || written.error().code != Errc::expect_failed) co_return written;
  }
  co_return Error{Errc::timeout, "another request is still changing this topic"};
}

Async<Refusal> TopicAdmin::exclusively(std::string topic, Async<Refusal> work) {
  const std::string key = "c/" + topic;
  const auto version = co_await claim(key);
  if (!version) co_return Refusal{Code::request_timed_out, version.error().detail};
  Refusal result = co_await work;
  std::vector<TableChange> changes{{key, std::nullopt, *version}};
  // Afterwards the other gateways have most likely heard of the change.
  std::ignore = co_await table_.await_write(std::move(changes), Table::Visible::everywhere);
  claimed_.erase(key);
  co_return result;
}

void TopicAdmin::release_leftovers() {
  const std::string self = to_text(context_.peer.id());
  table_.each("c/", [&](const std::string& key, const TableEntry& entry) {
    if (entry.value == self && !claimed_.contains(key)) table_.write({{key, std::nullopt, entry.version}});
  });
}

Async<Refusal> TopicAdmin::check_absent(const std::string& topic) {
  const auto existing = co_await find_layout(context_.calls, topic);
  if (existing) co_return Refusal{Code::topic_already_exists, "the topic already exists"};
  co_return existing.error().code == Errc::no_such ? Refusal{} : topic_refusal(existing.error());
}

Async<Refusal> TopicAdmin::create(NewTopic topic, bool validate_only) {
  if (topic.partitions == -1)
    topic.partitions = static_cast<std::int32_t>(context_.settings.number("kafka.partitions"));
  if (const Refusal invalid = check_partitions(topic); invalid.code != Code::none) co_return invalid;
  if (topic.replicas == 0 || topic.replicas < -1 || topic.replicas > replicas_max)
    co_return Refusal{Code::invalid_replication_factor, "a topic has 1 to 9 replicas"};
  Configs configs;
  if (const Refusal invalid = change_configs(configs, topic.configs); invalid.code != Code::none)
    co_return invalid;
  TopicLayout layout{topic.partitions, topic.partitions > 1, settings_.contract_for(configs)};
  if (topic.replicas > 0) layout.contract.replicas = static_cast<std::uint32_t>(topic.replicas);
  const std::string name{topic.name};
  if (validate_only) co_return co_await check_absent(name);
  co_return co_await exclusively(name, create_claimed(name, layout, configs));
}

Async<Refusal> TopicAdmin::create_claimed(std::string topic, TopicLayout layout, Configs configs) {
  const Refusal present = co_await check_absent(topic);
  if (present.code != Code::none) co_return present;
  auto made = co_await settings_.forget(topic);
  if (made) made = co_await settings_.store(topic, configs, layout.contract);
  if (made) made = co_await create_partitions(context_.calls, topic, layout, 0);
  if (made) co_return Refusal{};
  const bool exists = made.error().code == Errc::conflict;
  co_return topic_refusal(made.error(), exists ? Code::topic_already_exists : Code::request_timed_out);
}

Async<Refusal> TopicAdmin::extend(NewTopic topic, bool validate_only) {
  if (const Refusal invalid = check_partitions(topic); invalid.code != Code::none) co_return invalid;
  const std::string name{topic.name};
  co_return co_await exclusively(name, extend_claimed(name, topic.partitions, validate_only));
}

Async<Refusal> TopicAdmin::extend_claimed(std::string topic, std::int32_t partitions, bool validate_only) {
  auto layout = co_await find_layout(context_.calls, topic);
  if (!layout) co_return topic_refusal(layout.error());
  const std::int32_t present = std::exchange(layout->partitions, partitions);
  if (partitions <= present)
    co_return Refusal{Code::invalid_partitions,
                      "the topic already has " + std::to_string(present) + " partitions"};
  if (validate_only) co_return Refusal{};
  const auto made = co_await create_partitions(context_.calls, topic, *layout, present);
  if (made) co_return Refusal{};
  co_return topic_refusal(
      made.error(), made.error().code == Errc::conflict ? Code::invalid_partitions : Code::request_timed_out);
}

Async<Refusal> TopicAdmin::remove(std::string_view topic) {
  if (!is_legal_topic(topic) || topic == offsets_topic) co_return Refusal{Code::invalid_topic};
  const std::string name{topic};
  co_return co_await exclusively(name, remove_claimed(name));
}

// A repeated request also erases what an interrupted one has left in the table.
Async<Refusal> TopicAdmin::remove_claimed(std::string topic) {
  const auto deleted = co_await delete_topic(context_.calls, topic);
  if (!deleted && deleted.error().code != Errc::no_such)
    co_return topic_refusal(deleted.error(), deleted.error().code == Errc::conflict
                                                 ? Code::invalid_request
                                                 : Code::request_timed_out);
  auto erased = co_await settings_.forget(topic);
  if (erased) erased = co_await groups_.forget_topic(topic);
  if (!erased) co_return Refusal{Code::request_timed_out, erased.error().detail};
  co_return deleted ? Refusal{} : topic_refusal(deleted.error());
}

}  // namespace boato::gateway::kafka
