// SPDX-License-Identifier: Apache-2.0
#include "node/server/declaration.hpp"

#include "node/server/domain_contract.hpp"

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

}  // namespace boato
