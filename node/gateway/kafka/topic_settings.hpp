// SPDX-License-Identifier: Apache-2.0
// The settings of Kafka topics. Those that a contract has come from there. The others, and the offsets of
// DeleteRecords, are in the gateways' table. Loop thread only.
//   "k/TOPIC/NAME"       the value of a setting
//   "s/TOPIC/PARTITION"  the first offset that is not deleted, as a 64-bit number
#pragma once

#include "node/gateway/common/table.hpp"
#include "node/gateway/kafka/requests.hpp"

namespace boato::gateway::kafka {

using Configs = std::map<std::string, std::string, std::less<>>;

// Errors: invalid_config.
[[nodiscard]] Refusal change_configs(Configs& configs, const std::vector<ConfigChange>& changes);

class TopicSettings {
 public:
  TopicSettings(const Settings& settings, Table& table);

  // Every known setting.
  [[nodiscard]] const Configs& defaults() const { return defaults_; }
  [[nodiscard]] Configs of(std::string_view topic, const Contract& contract) const;
  // For a new topic. The configs have passed change_configs().
  [[nodiscard]] Contract contract_for(const Configs& configs) const;
  // Stores the settings that the contract does not have.
  Async<Result<void>> store(std::string topic, Configs configs, Contract contract);
  // Erases everything about the topic.
  Async<Result<void>> forget(std::string topic);

  [[nodiscard]] std::size_t batch_bytes_max(std::string_view topic) const;
  [[nodiscard]] std::int64_t start(const PartitionName& partition) const;
  // It never lowers the start. Errors: those of Table::write.
  Async<Result<void>> raise_start(const PartitionName& partition, std::int64_t offset);

 private:
  Async<Result<void>> write(std::vector<TableChange> changes);

  Table& table_;
  const Durability durability_;
  Configs defaults_;
};

}  // namespace boato::gateway::kafka
