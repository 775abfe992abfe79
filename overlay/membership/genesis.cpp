// SPDX-License-Identifier: Apache-2.0
#include "overlay/membership/genesis.hpp"

#include "overlay/base/bytes.hpp"
#include "overlay/base/identity_mutants.hpp"
#include "overlay/base/prefix.hpp"
#include "overlay/base/text.hpp"
#include "overlay/wire/contract.hpp"
#include "overlay/wire/directory_messages.hpp"
#include "overlay/wire/records.hpp"

#include <array>
#include <tuple>

namespace boato {
namespace {

constexpr std::size_t incarnation_bytes = sizeof(std::uint64_t);

bool decode_first_replicas(Bytes body, TopicRecord& record) {
  wire::ReplicatedGenesis genesis;
  if (!wire::decode_record(body, genesis)) return false;
  const auto replicas = wire::ReplicaSet::parse(genesis.replicas);
  if (!replicas) return false;
  record.replicas = record.founders = *replicas;
  return true;
}

bool decode_declaration(const wire::DeclaredGenesis& genesis, TopicRecord& record) {
  if (genesis.incarnations.size() != record.founders.size() * incarnation_bytes) return false;
  for (std::size_t at = 0; at < genesis.incarnations.size(); at += incarnation_bytes)
    record.founder_incarnations.emplace_back(get_be<std::uint64_t>(genesis.incarnations.data() + at));
  record.created_us = genesis.declared_us;
  record.contract.min_replicas = genesis.min_replicas;
  return wire::is_contract(record.contract);
}

bool decode_extended(Bytes body, wire::ExtendedGenesis genesis, TopicRecord& record) {
  if (wire::ContinuedGenesis continued;
      (genesis.hold & wire::hold_with_first_number) != 0 && wire::decode_record(body, continued)) {
    if (continued.first_number == 0 || continued.first_number >> 61 != 0) return false;
    genesis.hold ^= wire::hold_with_first_number;
    record.first_number = continued.first_number;
  }
  if (wire::RestoredGenesis restored; wire::decode_record(body, restored))
    record.succeeds = restored.succeeds;
  if (genesis.note.size() > genesis.note_bytes) return false;
  record.later_contract |= Hold{genesis.hold} > Hold::checkpoint || genesis.note_bytes > wire::note_bytes_max;
  if (record.later_contract) return true;
  record.contract.hold = Hold{genesis.hold};
  record.contract.note = text(genesis.note);
  record.note_missing = genesis.note_bytes - genesis.note.size();
  return true;
}

}  // namespace

Bytes encode_genesis(const GenesisDraft& draft, std::span<std::byte> buffer) {
  std::array<std::byte, wire::contract_bytes_max> contract_buffer;
  const Bytes contract = wire::encode_contract(draft.contract.value_or(Contract{}), contract_buffer);
  if (!draft.contract) {
    const wire::TopicGenesis genesis{draft.name, contract, draft.life, draft.created_us, draft.nonce};
    return buffer.first(*wire::encode_record(genesis, buffer));
  }
  const std::vector<std::byte> replicas = draft.replicas.set.packed();
  std::vector<std::byte> incarnations(draft.replicas.incarnations.size() * incarnation_bytes);
  for (std::size_t i = 0; i < draft.replicas.incarnations.size(); ++i)
    put_be(incarnations.data() + i * incarnation_bytes, draft.replicas.incarnations[i].raw());
  const std::uint64_t legacy_rank =
      draft.replaces ? std::max<std::uint64_t>(draft.replaces->created_us, 1) - 1 : draft.created_us;
  const wire::DeclaredGenesis genesis{draft.name,   contract,         draft.life,
                                      legacy_rank,  draft.nonce,      replicas,
                                      incarnations, draft.created_us, draft.contract->min_replicas};
  const bool extended =
      wire::is_extended(*draft.contract) || draft.first_number > 1 || draft.succeeds != TopicTag{};
  if (draft.replicas.addresses.empty() && !extended)
    return buffer.first(*wire::encode_record(genesis, buffer));
  wire::LocatedGenesis located{genesis};
  for (const wire::AddressList& addresses : draft.replicas.addresses) located.addresses.push_back(addresses);
  if (!extended) return buffer.first(*wire::encode_record(located, buffer));
  const std::string_view note = draft.contract->note;
  wire::ExtendedGenesis noted{located, static_cast<std::uint8_t>(draft.contract->hold),
                              static_cast<std::uint32_t>(note.size()),
                              bytes(note.substr(0, wire::genesis_note_bytes_max))};
  if (draft.first_number > 1) noted.hold |= wire::hold_with_first_number;
  const wire::ContinuedGenesis continued{noted, draft.first_number};
  if (draft.succeeds != TopicTag{})
    return buffer.first(*wire::encode_record(wire::RestoredGenesis{continued, draft.succeeds}, buffer));
  return buffer.first(draft.first_number > 1 ? *wire::encode_record(continued, buffer)
                                             : *wire::encode_record(noted, buffer));
}

std::unique_ptr<TopicRecord> decode_genesis(const Crypto& crypto, const wire::StatementView& statement) {
  wire::TopicGenesis genesis;
  auto record = std::make_unique<TopicRecord>();
  if (statement.type != wire::StatementType::topic_genesis || !wire::decode_record(statement.body, genesis) ||
      !is_topic_name(genesis.name))
    return nullptr;
  record->later_contract = !wire::decode_contract(genesis.contract, record->contract);
  if (record->later_contract) {
    if (!wire::decode_later_contract(genesis.contract, record->contract)) return nullptr;
    decode_first_replicas(statement.body, *record);  // if it has some, they sign its configurations
  } else if (wire::has_replicas(record->contract) && !decode_first_replicas(statement.body, *record)) {
    return nullptr;
  }
  record->created_us = genesis.created_us;
  if (wire::DeclaredGenesis declared; wire::decode_record(statement.body, declared)) {
    if (!decode_declaration(declared, *record)) return nullptr;
    if (wire::LocatedGenesis located;
        wire::decode_record(statement.body, located) && located.addresses.size() == record->founders.size())
      record->founder_addresses.assign(located.addresses.begin(), located.addresses.end());
    if (wire::ExtendedGenesis extended;
        wire::decode_record(statement.body, extended) && !decode_extended(statement.body, extended, *record))
      return nullptr;
  } else {
    // Release 0.1.0 wrote declarations in the short form.
    record->implicit = record->contract == Contract{} && !record->later_contract;
  }
  if (record->created_us > creation_time_max) return nullptr;
  record->name = from_wire_name(genesis.name);
  record->life = genesis.life;
  record->id = topic_id(crypto, genesis.name, genesis.life);
  record->tag = tag_of(record->id);
  record->creator = statement.issuer;
  record->genesis.assign(statement.whole.begin(), statement.whole.end());
  record->genesis_hash = crypto.hash(personal("boato/1 genesis"), std::array<Bytes, 1>{statement.whole});
  return record;
}

bool genesis_wins(const TopicRecord& a, const TopicRecord& b) {
  if (a.scope() != b.scope()) return a.scope() > b.scope();
  if ((a.is_restored() || b.is_restored()) && !BOATO_MUTANT(mutant::remembered_declaration_wins))
    return std::tuple{a.is_restored(), a.created_us, a.genesis_hash} >
           std::tuple{b.is_restored(), b.created_us, b.genesis_hash};
  return std::tie(a.created_us, a.genesis_hash) < std::tie(b.created_us, b.genesis_hash);
}

}  // namespace boato
