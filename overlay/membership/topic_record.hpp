// SPDX-License-Identifier: Apache-2.0
// What the directory knows of one topic. Its parts are statements, kept as they travel and taken apart once.
#pragma once

#include "overlay/base/crypto.hpp"
#include "overlay/base/strong.hpp"
#include "overlay/wire/configuration_number.hpp"
#include "overlay/wire/fields.hpp"
#include "overlay/wire/replica_set.hpp"
#include "overlay/wire/statement.hpp"

#include <algorithm>
#include <cstdint>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

namespace boato {

inline constexpr std::size_t contacts_max = 8;          // per topic; and as many farewells
inline constexpr std::size_t contact_bytes_max = 2048;  // a roster entry with a longer interest is no contact

// A live member that a newcomer may begin with; or, among the farewells, one that has left.
struct TopicContact {
  PeerId peer;
  Incarnation incarnation;
  std::uint64_t version = 0;
  wire::AddressList addresses;
  std::vector<std::byte> statement;  // type roster_entry
  Incarnation former_run{};          // of the same peer, whose entry this one has replaced
};

// Release 0.2.0 follows so many changes of a topic's replicas.
inline constexpr std::size_t legacy_changes_max = 64;
// Summaries (replica_history.hpp) keep the list far below this.
inline constexpr std::size_t changes_max = 4096;

// A configuration after the founding, with the words of a quorum of the one before.
struct ReplicaChange {
  wire::ReplicaSet replicas;
  std::vector<std::byte> statements;  // one statement, if it is a recovery
  std::uint64_t number = 0;
  std::vector<std::uint64_t> places{};  // of a summary: the ring places of all replicas that it covers

  [[nodiscard]] bool is_summary() const { return !places.empty(); }
  [[nodiscard]] bool has(const PeerId& peer) const {
    return replicas.has(peer) || std::ranges::count(places, ring_place(peer)) > 0;
  }
};

// The geneses of a topic id that a tombstone deletes. A wider scope includes the narrower ones.
enum class RemovalScope : std::uint8_t { implicit, unreplicated, all };

// The newest update of a contract.
struct ContractUpdate {
  Contract declared;  // the contract of the genesis
  std::uint64_t version = 0;
  std::vector<std::byte> statement;
};

// A statement of a later release. The record carries the newest one of each type.
struct Extension {
  std::uint8_t type = 0;
  std::uint64_t version = 0;
  std::vector<std::byte> statement;
};
inline constexpr std::size_t extensions_max = 8;
inline constexpr std::uint8_t first_binding_extension = 128;  // a peer must understand these to use the topic

struct TopicRecord {
  TopicId id;
  TopicTag tag;
  std::uint64_t life = 0;
  std::uint64_t first_number = 1;  // of its total order; a restored topic may begin later
  TopicTag succeeds;               // the topic in the backup from which this one was restored, or zero
  std::string name;
  Contract contract;                             // in force
  std::unique_ptr<const ContractUpdate> update;  // null: it is the declared one
  wire::ReplicaSet replicas;                     // the present ones; none unless wire::has_replicas(contract)
  wire::ReplicaSet founders;                     // by the founding
  std::vector<ReplicaChange> changes;
  PeerId creator;
  std::uint64_t created_us = 0;
  bool implicit = false;                             // created by first use; it gives way to any declaration
  std::vector<Incarnation> founder_incarnations;     // in the order of `founders`; empty in records of 0.1.0
  std::vector<wire::AddressList> founder_addresses;  // the same
  Digest genesis_hash;
  std::vector<std::byte> genesis;
  std::vector<std::byte> note_rest;     // the statement with the rest of a long note
  std::size_t note_missing = 0;         // the size of that rest, until it has arrived
  std::vector<TopicContact> contacts;   // newest first
  std::vector<TopicContact> farewells;  // newest first: keep those who left from coming back as contacts
  std::vector<std::byte> tombstone;
  std::uint64_t removed_us = 0;
  RemovalScope removed_scope = RemovalScope::all;
  bool later_contract = false;        // `contract` is only the part that this release can represent
  std::vector<Extension> extensions;  // by falling type
  std::uint64_t version = 0;          // hash of all statements: differs whenever the record does
  std::size_t counted = 0;            // bytes() as the directory's total has it

  [[nodiscard]] bool is_restored() const { return succeeds != TopicTag{}; }
  // A restore has given the events of the log with that genesis hash new IDs, so the old IDs must stay out of
  // it.
  [[nodiscard]] bool replaces_log(const Digest& hash) const { return is_restored() && hash != genesis_hash; }
  [[nodiscard]] bool alive() const { return tombstone.empty(); }
  // The narrowest tombstone that deletes this genesis.
  [[nodiscard]] RemovalScope scope() const {
    if (implicit) return RemovalScope::implicit;
    return founders.empty() ? RemovalScope::unreplicated : RemovalScope::all;
  }
  // False if only a later release can keep the topic's promises, or the contract is not complete yet.
  [[nodiscard]] bool understood() const {
    return !later_contract && note_missing == 0 &&
           (extensions.empty() || extensions.front().type < first_binding_extension);
  }
  [[nodiscard]] std::uint64_t configuration() const { return changes.empty() ? 1 : changes.back().number; }
  // Whether a declaration succeeds. Configuration files may still hold the contract from before an update.
  [[nodiscard]] bool accepts(const Contract& declared) const {
    return declared == contract || (update && declared == update->declared);
  }
  // The replicas by the configuration before the present one. A recovery takes nothing over from them.
  [[nodiscard]] const wire::ReplicaSet& former() const {
    if (wire::is_recovery(configuration())) return replicas;
    return changes.size() < 2 ? founders : changes[changes.size() - 2].replicas;
  }
  // Whether the peer is a replica, or was one.
  [[nodiscard]] bool had(const PeerId& peer) const {
    return founders.has(peer) ||
           std::ranges::any_of(changes, [&](const ReplicaChange& c) { return c.has(peer); });
  }
  // Whether an earlier process with this replica's identity may have held state of the topic.
  [[nodiscard]] bool predates(const PeerId& replica, Incarnation incarnation) const;
  // The last addresses of a contact, a departed contact or a first replica. Empty for other peers.
  [[nodiscard]] wire::AddressList addresses_of(const PeerId& peer) const;
  // Whether peers store this contact. Only its addresses show that the voter of a memory topic has stopped.
  [[nodiscard]] bool stores_contact(const PeerId& peer) const {
    return contract.durability == Durability::memory && replicas.has(peer);
  }
  [[nodiscard]] std::size_t bytes() const;  // of all statements
};

// The id of a topic: two sides that create the same name independently meet under one id, and events of a
// deleted topic can never come back into its successor.
[[nodiscard]] TopicId topic_id(const Crypto& crypto, std::string_view name, std::uint64_t life);

// What a replica keeps of the record: the founding, and who the replicas have been.
void append_founding(const TopicRecord& record, std::vector<std::byte>& out);
// What a peer's catalog keeps: the same, the tombstone, the extensions, and the contacts of stores_contact().
void append_stored(const TopicRecord& record, std::vector<std::byte>& out);
// All statements of the record behind each other: genesis, changes, tombstone, contacts, farewells,
// extensions.
void append_statements(const TopicRecord& record, std::vector<std::byte>& out);
// The statements at the front that say the same, as those of a decision do; empty if there is none.
[[nodiscard]] Bytes same_words(Bytes statements);
[[nodiscard]] std::uint64_t version_of(const Crypto& crypto, const TopicRecord& record);

}  // namespace boato
