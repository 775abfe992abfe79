// SPDX-License-Identifier: Apache-2.0
#include "overlay/membership/amendments.hpp"

#include <boato/compaction_policy.hpp>

#include "overlay/effects/signing.hpp"
#include "overlay/membership/placement_rule.hpp"
#include "overlay/wire/contract.hpp"
#include "overlay/wire/directory_messages.hpp"
#include "overlay/wire/records.hpp"

#include <algorithm>
#include <array>

namespace boato {
namespace {

// An update with this version or a higher one makes the topic a compacted one. It wins against every update
// from before that change, so the change cannot be undone.
constexpr std::uint64_t compacting_version = std::uint64_t{1} << 32;

// Release 0.3.0 skips the appended fields.
struct CompactingUpdate {
  wire::TopicUpdate update;
  bool keeps_outdated = false;
  std::uint64_t delay_us = 0, tombstones_us = 0, since = 0;
  static constexpr auto fields =
      wire::Fields<&CompactingUpdate::update, &CompactingUpdate::keeps_outdated, &CompactingUpdate::delay_us,
                   &CompactingUpdate::tombstones_us, &CompactingUpdate::since>{};
};

CompactionPolicy updated_policy(Bytes body) {
  CompactingUpdate update;
  if (!wire::decode_record(body, update)) return {};
  return {update.keeps_outdated, Duration{static_cast<Duration::rep>(update.delay_us)},
          Duration{static_cast<Duration::rep>(update.tombstones_us)}, update.since};
}

template <class Body>
std::vector<std::byte> sign_amendment(const Self& self, wire::StatementType type, std::uint64_t version,
                                      const Body& body) {
  return sign_body(self, type, self.incarnation, version, body);
}

bool is_newer_update(const wire::StatementView& statement, const ContractUpdate& known) {
  if (statement.version != known.version) return statement.version > known.version;
  return std::ranges::lexicographical_compare(statement.whole, known.statement);
}

}  // namespace

bool may_change_cleanup(const Contract& contract) {
  return contract.domain.empty() &&
         (is_compacted(contract) || (wire::is_total(contract.order) &&
                                     contract.durability == Durability::disk && contract.hold == Hold::none));
}

std::vector<std::byte> sign_update(const Self& self, const TopicRecord& record, const Contract& contract) {
  const wire::TopicUpdate update{record.genesis_hash, static_cast<std::uint64_t>(contract.retain_for.count()),
                                 contract.retain_bytes, contract.retain_count, contract.replicas};
  const std::uint64_t version = record.update ? record.update->version + 1 : 1;
  if (version < compacting_version && (!is_compacted(contract) || contract.note == record.contract.note))
    return sign_amendment(self, wire::StatementType::topic_update, version, update);
  const CompactionPolicy policy = compaction_policy(is_compacted(contract) ? contract : record.contract);
  return sign_amendment(
      self, wire::StatementType::topic_update, std::max(version, compacting_version),
      CompactingUpdate{update, policy.keeps_outdated, static_cast<std::uint64_t>(policy.delay.count()),
                       static_cast<std::uint64_t>(policy.tombstones_for.count()), policy.since});
}

std::vector<std::byte> sign_recovery(const Self& self, const TopicRecord& record, const PeerId& survivor) {
  const std::uint64_t recoveries = wire::recoveries_in(record.configuration()) + 1;
  return sign_amendment(self, wire::StatementType::topic_recovery, recoveries,
                        wire::TopicRecovery{record.genesis_hash, recoveries, survivor});
}

std::vector<std::byte> sign_creation(const Self& self, const GenesisDraft& draft) {
  std::array<std::byte, wire::statement_body_bytes_max> body{};
  std::array<std::byte, wire::statement_bytes_max> room{};
  wire::StatementView genesis;
  BOATO_CHECK(wire::parse_statement(
      wire::sign_statement(
          *self.crypto, self.network, self.id, *self.secret,
          {wire::StatementType::topic_genesis, self.incarnation, 1, encode_genesis(draft, body)}, room),
      genesis));
  std::vector<std::byte> statements{genesis.whole.begin(), genesis.whole.end()};
  const auto record = draft.contract ? decode_genesis(*self.crypto, genesis) : nullptr;
  const auto append = [&](Bytes more) { statements.insert(statements.end(), more.begin(), more.end()); };
  if (record && record->note_missing > 0) append(sign_note(self, *record, draft.contract->note));
  if (record && !draft.contract->place.empty())
    append(sign_first_placement(self, record->id, draft.contract->place));
  return statements;
}

std::vector<std::byte> sign_tombstone(const Self& self, const TopicRecord& record, std::uint64_t removed_us) {
  constexpr auto type = wire::StatementType::topic_tombstone;
  if (record.implicit) return sign_amendment(self, type, 1, wire::ImplicitTombstone{record.id, removed_us});
  if (record.scope() == RemovalScope::unreplicated)
    return sign_amendment(self, type, 1, wire::UnreplicatedTombstone{{record.id, removed_us, false}});
  return sign_amendment(self, type, 1, wire::TopicTombstone{record.id, removed_us});
}

std::vector<std::byte> sign_note(const Self& self, const TopicRecord& record, std::string_view note) {
  return sign_amendment(self, wire::StatementType::topic_note, 1,
                        wire::TopicNote{record.genesis_hash, bytes(note).last(record.note_missing)});
}

DecodedUpdate decode_update(const TopicRecord& record, const wire::StatementView& statement) {
  wire::TopicUpdate update;
  if (!wire::decode_record(statement.body, update) || update.genesis != record.genesis_hash ||
      record.implicit || update.retain_us > static_cast<std::uint64_t>(Duration::max().count()) ||
      (record.update && !is_newer_update(statement, *record.update)))
    return {};
  Contract contract = record.contract;
  contract.retain_for = Duration{static_cast<Duration::rep>(update.retain_us)};
  contract.retain_bytes = update.retain_bytes;
  contract.retain_count = update.retain_count;
  contract.replicas = update.replicas;
  if (statement.version >= compacting_version && may_change_cleanup(contract) && !wire::is_unsigned(contract))
    contract = compacted(std::move(contract), updated_policy(statement.body));
  if (!wire::is_contract(contract)) return {};
  return {std::make_unique<const ContractUpdate>(
              ContractUpdate{record.update ? record.update->declared : record.contract,
                             statement.version,
                             {statement.whole.begin(), statement.whole.end()}}),
          contract};
}

ReplicaChange decode_recovery(const TopicRecord& record, const wire::StatementView& statement) {
  wire::TopicRecovery recovery;
  if (!wire::decode_record(statement.body, recovery) || recovery.genesis != record.genesis_hash ||
      record.replicas.empty() || recovery.recoveries == 0 || recovery.recoveries > wire::recoveries_max)
    return {};
  const std::uint64_t number = wire::recovery_number(recovery.recoveries, recovery.survivor);
  if (number <= record.configuration()) return {};
  return {wire::ReplicaSet{std::span{&recovery.survivor, 1}},
          {statement.whole.begin(), statement.whole.end()},
          number};
}

}  // namespace boato
