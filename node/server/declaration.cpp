// SPDX-License-Identifier: Apache-2.0
#include "node/server/declaration.hpp"

#include "node/server/domain_contract.hpp"

#include <algorithm>
#include <utility>

namespace boato {
namespace {

constexpr std::uint64_t default_disk_retention_bytes = std::uint64_t{10} << 30;

Contract with_default_retention(Contract contract, const Json& fields) {
  if (!contract.domain.empty() || fields.contains("retain_for") || fields.contains("retain_us"))
    return contract;
  const bool limited = fields.contains("retain_bytes") || fields.contains("retain_count");
  const bool disk = contract.durability == Durability::disk;
  if (limited || disk) contract.retain_for = Duration{0};
  if (!limited && disk) contract.retain_bytes = default_disk_retention_bytes;
  return contract;
}

}  // namespace

Result<std::shared_ptr<Topic>> declare_topic(Hub& hub, const std::string& name, const Json& fields) {
  const auto literal = contract_for(hub.peer(), name, fields);
  if (!literal) return literal.error();
  const Contract contract = with_default_retention(*literal, fields);
  auto topic = hub.topic(name, contract);
  if (topic || topic.error().code != Errc::conflict || contract == *literal) return topic;
  auto existing = hub.topic(name, *literal);
  return existing ? existing : topic;
}

std::vector<std::string> declaration_order(const Config& config) {
  const auto rank = [&](const std::string& name) {
    const std::string& domain = config.topics().at(name).contract.domain;
    if (name.ends_with('#')) return std::pair{2, -static_cast<int>(name.size())};
    return std::pair{domain.empty() ? 0 : domain.ends_with('#') ? 3 : 1, 0};
  };
  std::vector<std::string> names;
  for (const auto& [name, declared] : config.topics()) names.push_back(name);
  std::ranges::stable_sort(names, {}, rank);
  return names;
}

}  // namespace boato
