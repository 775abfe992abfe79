// SPDX-License-Identifier: Apache-2.0
#include "node/gateway/kafka/topic_admin.hpp"

namespace boato::gateway::kafka {
namespace {

constexpr std::int16_t replicas_max = 9, replicas_placed_max = 7;
constexpr auto claim_within = std::chrono::seconds{20};
// A gateway that has just started can claim a topic before the others list it.
constexpr auto unlisted_claim_for = std::chrono::seconds{2};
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
bool TopicAdmin::is_held(const std::string& key, std::chrono::steady_clock::duration waited) const {
  if (claimed_.contains(key)) return true;
  const TableEntry* entry = table_.find(key);
  if (!entry || entry->value == to_text(context_.peer.id())) return false;
  const auto holds = [&](const Member& gateway) { return to_text(gateway.id) == entry->value; };
  return waited < unlisted_claim_for || std::ranges::any_of(table_.gateways(), holds);
}

Async<Result<std::uint64_t>> TopicAdmin::claim(const std::string& key) {
  const auto waited = [began = std::chrono::steady_clock::now()] {
    return std::chrono::steady_clock::now() - began;
  };
  while (waited() < claim_within) {
    if (is_held(key, waited())) {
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

Async<Result<void>> TopicAdmin::confirm_claim(const std::string& topic) {
  const auto refreshed = co_await table_.await_refresh();
  if (!refreshed) co_return Error{Errc::timeout, refreshed.error().detail};
  const TableEntry* entry = table_.find("c/" + topic);
  if (entry && entry->value == to_text(context_.peer.id())) co_return {};
  co_return Error{Errc::timeout, "another node has changed this topic meanwhile"};
}

Async<Result<void>> TopicAdmin::erase_entries(const std::string& topic) {
  for (;;) {
    auto erased = co_await confirm_claim(topic);
    if (erased) erased = co_await ids_.forget(topic);
    if (erased || erased.error().code != Errc::expect_failed) co_return erased;
  }
}

Async<Refusal> TopicAdmin::check_absent(const std::string& topic) {
  const auto existing = co_await find_layout(context_.calls, topic);
  if (existing) co_return Refusal{Code::topic_already_exists, "the topic already exists"};
  co_return existing.error().code == Errc::no_such ? Refusal{} : topic_refusal(existing.error());
}

Async<TopicOutcome> TopicAdmin::create(NewTopic topic, bool validate_only) {
  const std::string name{topic.name};
  if (topic.partitions == -1)
    topic.partitions = static_cast<std::int32_t>(context_.settings.number("kafka.partitions"));
  if (topic.replicas == -1) topic.replicas = static_cast<std::int16_t>(Contract{}.replicas);
  Configs configs;
  Refusal refusal = check_partitions(topic);
  if (refusal.code == Code::none && (topic.replicas < 1 || topic.replicas > replicas_max))
    refusal = {Code::invalid_replication_factor, "the replication factor is 1 to 9"};
  if (refusal.code == Code::none) refusal = change_configs(configs, topic.configs);
  if (refusal.code != Code::none) co_return TopicOutcome{name, refusal};
  TopicLayout layout{topic.partitions, topic.partitions > 1, settings_.contract_for(configs, false)};
  // A replica set has an odd size, and the overlay would round down.
  const auto replicas = std::min(static_cast<std::int16_t>(topic.replicas | 1), replicas_placed_max);
  layout.contract.replicas = static_cast<std::uint32_t>(replicas);
  auto work = validate_only ? check_absent(name) : exclusively(name, create_claimed(name, layout, configs));
  refusal = co_await work;
  if (refusal.code != Code::none) co_return TopicOutcome{name, refusal};
  if (replicas != topic.replicas)
    context_.log("warn", "kafka.difference",
                 name + " gets " + std::to_string(replicas) + " replicas: a topic has 1, 3, 5 or 7");
  co_return TopicOutcome{
      name, {}, ids_.id_of(name), topic.partitions, replicas, config_entries(configs, settings_.defaults())};
}

Async<Refusal> TopicAdmin::create_claimed(std::string topic, TopicLayout layout, Configs configs) {
  const Refusal present = co_await check_absent(topic);
  if (present.code != Code::none) co_return present;
  auto made = co_await erase_entries(topic);
  if (made) made = co_await ids_.begin_creation(topic);
  if (made) made = co_await settings_.store(topic, configs, layout.contract);
  if (made) made = co_await create_partitions(context_.calls, topic, layout, 0);
  if (made) made = co_await ids_.end_creation(topic, layout);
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

Async<Refusal> TopicAdmin::alter(ConfigResource topic, bool incremental, bool validate_only) {
  const std::string name{topic.name};
  co_return co_await exclusively(name, alter_claimed(topic, incremental, validate_only));
}

Async<Refusal> TopicAdmin::alter_claimed(ConfigResource resource, bool incremental, bool validate_only) {
  const std::string topic{resource.name}, policy = "cleanup.policy";
  const auto layout = co_await ids_.find(topic);
  if (!layout) co_return topic_refusal(layout.error());
  const Contract& present = layout->contract;
  Configs configs = settings_.of(topic, present);
  if (!incremental) std::erase_if(configs, [&](const auto& config) { return config.first != policy; });
  if (const Refusal invalid = change_configs(configs, resource.configs); invalid.code != Code::none)
    co_return invalid;
  configs.emplace(policy, "delete");
  Contract wanted = settings_.contract_for(configs, is_compacted(present));
  if (is_compacted(wanted) && !is_compacted(present) &&
      (present.durability != Durability::disk || present.hold != Hold::none))
    co_return Refusal{Code::invalid_config,
                      "cleanup.policy: only a topic on disk without a hold can become compacted"};
  if (validate_only) co_return Refusal{};
  if (!incremental && configs.at(policy) != "delete" &&
      std::ranges::count(resource.configs, policy, &ConfigChange::name) == 0)
    context_.log("warn", "kafka.difference",
                 topic + " keeps its cleanup.policy, which AlterConfigs has omitted");
  Result<void> done;
  // The age limit moves from the contract to the table, where LogCleaner finds it.
  if (!is_compacted(wanted) && settings_.expires_by_timestamp(topic, present)) {
    configs.insert(*settings_.defaults().find("retention.ms"));
    wanted.retain_for = Duration{0};
    done = co_await settings_.store(topic, configs, wanted);
  }
  for (std::int32_t index = layout->partitions; done && index-- > 0;) {
    done = co_await confirm_claim(topic);
    if (done) done = co_await apply_contract(layout->log_name(topic, index), wanted);
  }
  if (done) done = co_await settings_.store(topic, configs, wanted);
  if (!done && done.error().code == Errc::conflict)
    co_return Refusal{Code::invalid_config, policy + ": " + done.error().detail};
  co_return done ? Refusal{} : topic_refusal(done.error());
}

Async<Result<void>> TopicAdmin::apply_contract(std::string log, Contract wanted) {
  std::vector<std::string> names{log};
  const auto known = co_await context_.calls.describe(std::move(names));
  if (known.empty()) co_return Error{Errc::timeout, "this node has not heard of " + log + " yet"};
  const Contract& present = known.front().contract;
  if (is_compacted(wanted) || is_compacted(present)) {
    CompactionPolicy policy = compaction_policy(wanted);
    policy.keeps_outdated = policy.keeps_outdated || !is_compacted(wanted);
    policy.since = compaction_policy(present).since;
    if (is_compacted(present) && policy == compaction_policy(present)) co_return {};
    const Semaphore::Permit permit = co_await policy_changes_.acquire();
    co_return co_await context_.loop.work([&] { return set_compaction(context_.peer, log, policy); });
  }
  if (wanted.retain_for == present.retain_for && wanted.retain_bytes == present.retain_bytes) co_return {};
  if (present.hold == Hold::checkpoint)
    context_.log("warn", "kafka.difference",
                 "the retention of " + log + " has no effect: only its checkpoints delete records");
  const ContractChange change{wanted.retain_for, wanted.retain_bytes};
  const auto updated = co_await context_.calls.update_topic(log, change);
  if (!updated) co_return updated.error();
  co_return {};
}

Async<Refusal> TopicAdmin::remove(std::string topic, std::string id) {
  if (!is_legal_topic(topic) || topic == offsets_topic) co_return Refusal{Code::invalid_topic};
  co_return co_await exclusively(topic, remove_claimed(topic, id));
}

// The origin is read before the barrier, so it is not that of a topic which a later claim has created.
Async<Result<void>> TopicAdmin::remove_partition(std::string topic, std::string log) {
  auto origin = co_await ids_.origin_of(log);
  if (!origin) {
    const auto found = co_await context_.calls.find_topic(log);
    if (!found) co_return found.error();
    origin = co_await ids_.origin_of(log);
  }
  if (!origin) co_return origin.error();
  const auto confirmed = co_await confirm_claim(topic);
  if (!confirmed) co_return confirmed;
  co_return co_await context_.loop.call<Result<void>>(
      [&](const auto& done) { remove_log_async(context_.peer, log, *origin, done); });
}

// Partition 0 goes last, and then the table's entries. A repeated request thus finishes an interrupted one.
Async<Refusal> TopicAdmin::remove_claimed(std::string topic, std::string id) {
  const auto layout = co_await ids_.find(topic);
  if (!layout && layout.error().code != Errc::no_such) co_return topic_refusal(layout.error());
  if (!id.empty() && id != ids_.id_of(topic)) co_return Refusal{Code::unknown_topic_id};
  for (std::int32_t index = layout ? layout->partitions : 0; index-- > 0;) {
    const auto removed = co_await remove_partition(topic, layout->log_name(topic, index));
    if (!removed && removed.error().code != Errc::no_such)
      co_return topic_refusal(removed.error(), removed.error().code == Errc::conflict
                                                   ? Code::invalid_request
                                                   : Code::request_timed_out);
  }
  const auto erased = co_await erase_entries(topic);
  if (!erased) co_return Refusal{Code::request_timed_out, erased.error().detail};
  co_return layout ? Refusal{} : topic_refusal(layout.error());
}

}  // namespace boato::gateway::kafka
