// SPDX-License-Identifier: Apache-2.0
#include "node/gateway/kafka/topic_settings.hpp"

#include <boato/compaction.hpp>

#include "node/util/units.hpp"

namespace boato::gateway::kafka {
namespace {

constexpr std::string_view cleanup_policy = "cleanup.policy", retention_ms = "retention.ms",
                           retention_bytes = "retention.bytes", message_bytes = "max.message.bytes",
                           timestamp_type = "message.timestamp.type", no_limit = "9223372036854775807";
constexpr std::size_t config_bytes_max = 1024;

// Kafka's settings with its defaults. The constructor replaces those that the node's configuration decides.
const Configs& kafka_defaults() {
  static const Configs defaults = [] {
    Configs all{{"cleanup.policy", "delete"},          {"compression.gzip.level", "-1"},
                {"compression.lz4.level", "9"},        {"compression.type", "producer"},
                {"compression.zstd.level", "3"},       {"delete.retention.ms", "86400000"},
                {"file.delete.delay.ms", "60000"},     {"follower.replication.throttled.replicas", ""},
                {"index.interval.bytes", "4096"},      {"leader.replication.throttled.replicas", ""},
                {"local.retention.bytes", "-2"},       {"local.retention.ms", "-2"},
                {"max.message.bytes", "1048588"},      {"message.downconversion.enable", "true"},
                {"message.format.version", "3.0-IV1"}, {"message.timestamp.type", "CreateTime"},
                {"min.cleanable.dirty.ratio", "0.5"},  {"min.compaction.lag.ms", "0"},
                {"min.insync.replicas", "1"},          {"preallocate", "false"},
                {"remote.storage.enable", "false"},    {"retention.bytes", "-1"},
                {"retention.ms", "604800000"},         {"segment.bytes", "1073741824"},
                {"segment.index.bytes", "10485760"},   {"segment.jitter.ms", "0"},
                {"segment.ms", "604800000"},           {"unclean.leader.election.enable", "false"}};
    for (const char* name :
         {"flush.messages", "flush.ms", "max.compaction.lag.ms", "message.timestamp.after.max.ms",
          "message.timestamp.before.max.ms", "message.timestamp.difference.max.ms"})
      all.emplace(name, no_limit);
    return all;
  }();
  return defaults;
}

// What is wrong with the setting, or nothing.
std::string_view config_fault(const ConfigChange& change) {
  const auto known = kafka_defaults().find(change.name);
  const std::string_view value = change.value;
  if (known == kafka_defaults().end()) return "there is no such setting";
  if (change.operation == ConfigChange::Operation::remove) return {};
  if (change.operation != ConfigChange::Operation::set) return "a value can only be set or deleted";
  if (value.size() > config_bytes_max) return "the value is too long";
  if (change.name == timestamp_type && value != "CreateTime") return "timestamps are always the producer's";
  const auto is_policy = [](const std::string& word) { return word == "delete" || word == "compact"; };
  if (change.name == cleanup_policy && (value.empty() || !std::ranges::all_of(parse_list(value), is_policy)))
    return "the policy is delete or compact";
  const bool is_limit = change.name == retention_ms || change.name == retention_bytes;
  if ((is_limit && value != "-1") || change.name == message_bytes)
    return parse_count(value) ? "" : "the value must not be negative";
  return parse_integer(known->second) && !parse_integer(value) ? "the value must be a whole number" : "";
}

// A contract has 0 where Kafka has -1.
std::uint64_t limit_from(const std::string& text) {
  const auto count = parse_count(text);
  return count ? std::max<std::uint64_t>(*count, 1) : 0;
}

std::string limit_text(std::uint64_t limit) { return limit == 0 ? "-1" : std::to_string(limit); }

std::string milliseconds_text(Duration limit) {
  return limit_text(static_cast<std::uint64_t>(std::chrono::ceil<std::chrono::milliseconds>(limit).count()));
}

bool is_in_contract(std::string_view name, const Contract& contract) {
  return !is_compacted(contract) &&
         (name == cleanup_policy || name == retention_ms || name == retention_bytes);
}

std::string config_prefix(std::string_view topic) { return "k/" + std::string{topic} + '/'; }

std::string start_key(const PartitionName& partition) {
  return "s/" + std::string{partition.topic} + '/' + std::to_string(partition.index);
}

}  // namespace

Refusal change_configs(Configs& configs, const std::vector<ConfigChange>& changes) {
  for (const ConfigChange& change : changes) {
    if (const std::string_view fault = config_fault(change); !fault.empty())
      return {Code::invalid_config, std::string{change.name.substr(0, 255)} + ": " + std::string{fault}};
    if (change.operation == ConfigChange::Operation::remove)
      configs.erase(std::string{change.name});
    else
      configs[std::string{change.name}] = change.value;
  }
  return {};
}

TopicSettings::TopicSettings(const Settings& settings, Table& table)
    : table_{table}, durability_{settings.durability()}, defaults_{kafka_defaults()} {
  defaults_[std::string{retention_ms}] = milliseconds_text(settings.duration("kafka.retain_for"));
  defaults_[std::string{message_bytes}] = std::to_string(settings.number("limits.payload_max"));
}

Configs TopicSettings::of(std::string_view topic, const Contract& contract) const {
  Configs configs;
  const std::string prefix = config_prefix(topic);
  table_.each(prefix, [&](const std::string& key, const TableEntry& entry) {
    if (const std::string name = key.substr(prefix.size()); !is_in_contract(name, contract))
      configs[name] = entry.value;
  });
  if (is_compacted(contract)) {
    configs.emplace(cleanup_policy, "compact");
    return configs;
  }
  const bool unlimited = contract.hold == Hold::checkpoint;
  configs.emplace(retention_ms, milliseconds_text(unlimited ? Duration{0} : contract.retain_for));
  configs.emplace(retention_bytes, limit_text(unlimited ? 0 : contract.retain_bytes));
  std::erase_if(configs, [&](const auto& config) {
    return is_in_contract(config.first, contract) && config.second == defaults_.at(config.first);
  });
  return configs;
}

Contract TopicSettings::contract_for(const Configs& configs) const {
  constexpr std::uint64_t milliseconds_max = std::uint64_t{100} * 365 * 24 * 3600 * 1000;
  const auto value = [&](std::string_view name) {
    return (configs.contains(name) ? configs : defaults_).find(name)->second;
  };
  Contract contract{.order = Order::total, .durability = durability_};
  if (value(cleanup_policy).find("compact") != std::string::npos) return compacted(contract);
  const std::uint64_t age = limit_from(value(retention_ms));
  contract.retain_for = std::chrono::milliseconds{age > milliseconds_max ? 0 : age};
  contract.retain_bytes = limit_from(value(retention_bytes));
  return contract;
}

Async<Result<void>> TopicSettings::store(std::string topic, Configs configs, Contract contract) {
  std::erase_if(configs, [&](const auto& config) { return is_in_contract(config.first, contract); });
  std::vector<TableChange> changes;
  const std::string prefix = config_prefix(topic);
  table_.each(prefix, [&](const std::string& key, const TableEntry&) {
    if (!configs.contains(key.substr(prefix.size()))) changes.push_back({key});
  });
  for (const auto& [name, value] : configs) changes.push_back({prefix + name, value});
  co_return co_await write(std::move(changes));
}

Async<Result<void>> TopicSettings::forget(std::string topic) {
  std::vector<TableChange> changes;
  for (const std::string& prefix : {config_prefix(topic), "s/" + topic + '/'})
    table_.each(prefix, [&](const std::string& key, const TableEntry&) { changes.push_back({key}); });
  co_return co_await write(std::move(changes));
}

Async<Result<void>> TopicSettings::write(std::vector<TableChange> changes) {
  if (changes.empty()) co_return {};
  const auto written = co_await table_.await_write(std::move(changes), Table::Visible::everywhere);
  if (!written) co_return written.error();
  co_return {};
}

std::size_t TopicSettings::batch_bytes_max(std::string_view topic) const {
  const TableEntry* entry = table_.find(config_prefix(topic) + std::string{message_bytes});
  return entry ? parse_count(entry->value).value_or(SIZE_MAX) : SIZE_MAX;
}

std::int64_t TopicSettings::start(const PartitionName& partition) const {
  const TableEntry* entry = table_.find(start_key(partition));
  return entry ? Reader{entry->value}.int64() : 0;
}

Async<Result<void>> TopicSettings::raise_start(const PartitionName& partition, std::int64_t offset) {
  const std::string key = start_key(partition);
  while (start(partition) < offset) {
    const TableEntry* entry = table_.find(key);
    std::vector<TableChange> changes{{key, Writer{}.int64(offset).take(), entry ? entry->version : 0}};
    const auto written = co_await write(std::move(changes));
    if (written || written.error().code != Errc::expect_failed) co_return written;
  }
  co_return {};
}

}  // namespace boato::gateway::kafka
