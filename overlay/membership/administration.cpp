// SPDX-License-Identifier: Apache-2.0
#include "overlay/membership/administration.hpp"

#include "overlay/base/system_topics.hpp"
#include "overlay/membership/checkpoint_seal.hpp"
#include "overlay/membership/directory.hpp"
#include "overlay/membership/log_start.hpp"
#include "overlay/wire/contract.hpp"

#include <algorithm>

namespace boato {
namespace {

// An implicit topic needs no right, unless it would replace an earlier life of its name.
std::optional<std::string> declared_by(const Crypto& crypto, const Directory& directory,
                                       const TopicRecord* record, const wire::StatementView& genesis) {
  if (record && std::ranges::equal(record->genesis, genesis.whole)) return std::nullopt;
  const auto fresh = decode_genesis(crypto, genesis);
  if (!fresh) return std::nullopt;
  const TopicRecord* live = directory.find(fresh->name);
  const bool replaces = live && live->life < fresh->life;
  const bool is_free =
      fresh->implicit || (is_declared_by_use(fresh->name) && !wire::is_unsigned(fresh->contract));
  if (!replaces && is_free) return std::nullopt;
  return fresh->name;
}

}  // namespace

bool declares_unsigned(const Crypto& crypto, const wire::StatementView& statement) {
  const auto record = decode_genesis(crypto, statement);
  return record && wire::is_unsigned(record->contract);
}

std::optional<std::string> administered_by(const Crypto& crypto, const Directory& directory,
                                           const TopicRecord* record, const wire::StatementView& statement) {
  using Type = wire::StatementType;
  if (statement.type == Type::topic_genesis) return declared_by(crypto, directory, record, statement);
  const bool changes = statement.type == Type::topic_tombstone || statement.type == Type::topic_update ||
                       statement.type == Type::topic_recovery || statement.type == Type::topic_placement ||
                       statement.type == Type::topic_history || statement.type == Type{log_start_extension} ||
                       statement.type == Type{checkpoint_seal_extension} ||
                       statement.type >= Type{first_binding_extension};
  if (!record || !changes) return std::nullopt;
  // The replicas of a topic in memory recover it by themselves.
  if (statement.type == Type::topic_recovery && record->contract.durability == Durability::memory &&
      record->had(statement.issuer))
    return std::nullopt;
  if ((statement.type == Type::topic_history || statement.type == Type{checkpoint_seal_extension}) &&
      record->had(statement.issuer))
    return std::nullopt;
  return record->name;
}

}  // namespace boato
