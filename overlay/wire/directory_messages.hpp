// SPDX-License-Identifier: Apache-2.0
// Messages of the topic directory. Each comment states the receiver's duty.
#pragma once

#include "overlay/wire/fields.hpp"
#include "overlay/wire/kind.hpp"
#include "overlay/wire/replica_set.hpp"

#include <cstdint>
#include <string_view>
#include <tuple>

namespace boato::wire {

inline constexpr std::size_t topic_names_max = 256;

// Body of a statement of type topic_genesis. The topic id is not in it: it follows from name and life.
struct TopicGenesis {
  std::string_view name;
  Bytes contract;                // wire/contract.hpp
  std::uint64_t life = 0;        // how often the name had been deleted before
  std::uint64_t created_us = 0;  // the creator's clock, raised above all it knew
  std::uint64_t nonce = 0;
  static constexpr auto fields = Fields<&TopicGenesis::name, &TopicGenesis::contract, &TopicGenesis::life,
                                        &TopicGenesis::created_us, &TopicGenesis::nonce>{};
};

// The same of a topic that replicas keep: who they are stands behind. Another founding is another body, so
// topics without replicas keep the one they have.
struct ReplicatedGenesis {
  std::string_view name;
  Bytes contract;
  std::uint64_t life = 0, created_us = 0, nonce = 0;
  Bytes replicas;  // wire/replica_set.hpp
  static constexpr auto fields =
      Fields<&ReplicatedGenesis::name, &ReplicatedGenesis::contract, &ReplicatedGenesis::life,
             &ReplicatedGenesis::created_us, &ReplicatedGenesis::nonce, &ReplicatedGenesis::replicas>{};
};

// The genesis of a declared topic. It appends fields to ReplicatedGenesis, which release 0.1.0 skips.
// `created_us` is what that release ranks by. It lies just before the implicit topic that this one replaces.
struct DeclaredGenesis {
  std::string_view name;
  Bytes contract;
  std::uint64_t life = 0, created_us = 0, nonce = 0;
  Bytes replicas;      // empty if the contract needs none
  Bytes incarnations;  // of the replicas at creation, 8 bytes each, in their order
  std::uint64_t declared_us = 0;
  std::uint32_t min_replicas = 0;
  static constexpr auto fields =
      Fields<&DeclaredGenesis::name, &DeclaredGenesis::contract, &DeclaredGenesis::life,
             &DeclaredGenesis::created_us, &DeclaredGenesis::nonce, &DeclaredGenesis::replicas,
             &DeclaredGenesis::incarnations, &DeclaredGenesis::declared_us, &DeclaredGenesis::min_replicas>{};
};

// A DeclaredGenesis with replicas also has their addresses, in their order. Other peers can then tell whether
// a replica has stopped, even if it never joined the topic.
struct LocatedGenesis : DeclaredGenesis {
  List<AddressList, voters_max> addresses{};
  static constexpr auto fields =
      Fields<&DeclaredGenesis::name, &DeclaredGenesis::contract, &DeclaredGenesis::life,
             &DeclaredGenesis::created_us, &DeclaredGenesis::nonce, &DeclaredGenesis::replicas,
             &DeclaredGenesis::incarnations, &DeclaredGenesis::declared_us, &DeclaredGenesis::min_replicas,
             &LocatedGenesis::addresses>{};
};

// The genesis of a topic with a note or with checkpoints. `note` is as much of the note as always fits.
inline constexpr std::size_t genesis_note_bytes_max = 1024;
struct ExtendedGenesis {
  LocatedGenesis located;
  std::uint8_t hold = 0;
  std::uint32_t note_bytes = 0;
  Bytes note;
  static constexpr auto fields = Fields<&ExtendedGenesis::located, &ExtendedGenesis::hold,
                                        &ExtendedGenesis::note_bytes, &ExtendedGenesis::note>{};
};

// The genesis of a total order that begins after 1. Its `hold` has this bit, so that a peer of release 0.3.0
// refuses the topic instead of assigning other numbers.
inline constexpr std::uint8_t hold_with_first_number = 0x80;
struct ContinuedGenesis {
  ExtendedGenesis extended;
  std::uint64_t first_number = 1;
  static constexpr auto fields = Fields<&ContinuedGenesis::extended, &ContinuedGenesis::first_number>{};
};

// The genesis of a topic that `boato restore` has declared. Earlier releases skip the appended fields.
struct RestoredGenesis {
  ContinuedGenesis continued;
  TopicTag succeeds;  // the topic in the backup
  static constexpr auto fields = Fields<&RestoredGenesis::continued, &RestoredGenesis::succeeds>{};
};

// Body of a statement of type topic_note: the creator's rest of a long note. Release 0.1.0 skips it.
struct TopicNote {
  Digest genesis;
  Bytes rest;
  static constexpr auto fields = Fields<&TopicNote::genesis, &TopicNote::rest>{};
};

// Body of a statement of type topic_tombstone: any peer deletes a topic.
struct TopicTombstone {
  TopicId topic;
  std::uint64_t removed_us = 0;
  static constexpr auto fields = Fields<&TopicTombstone::topic, &TopicTombstone::removed_us>{};
};

// The tombstone of an implicit topic. It does not delete a declared topic with the same id.
struct ImplicitTombstone {
  TopicId topic;
  std::uint64_t removed_us = 0;
  bool implicit = true;
  static constexpr auto fields =
      Fields<&ImplicitTombstone::topic, &ImplicitTombstone::removed_us, &ImplicitTombstone::implicit>{};
};

// The tombstone of a declared topic without replicas. No majority has agreed to it, so it does not delete a
// topic with replicas. Older releases skip the last field.
struct UnreplicatedTombstone {
  ImplicitTombstone tombstone;  // `implicit` is false
  bool unreplicated = true;
  static constexpr auto fields =
      Fields<&UnreplicatedTombstone::tombstone, &UnreplicatedTombstone::unreplicated>{};
};

// Body of a statement of type topic_placement.
struct TopicPlacement {
  TopicId topic;
  std::string_view place;
  static constexpr auto fields = Fields<&TopicPlacement::topic, &TopicPlacement::place>{};
};

// Body of a statement of type topic_history. It stands for the configurations behind `after`, up to `number`.
// It does not begin with the topic's id, so older releases skip it.
struct TopicHistory {
  Digest genesis;
  std::uint64_t after = 0, number = 0;
  Bytes replicas;  // of configuration `number`
  Bytes places;    // the first 8 bytes of the id of each replica in these configurations
  static constexpr auto fields = Fields<&TopicHistory::genesis, &TopicHistory::after, &TopicHistory::number,
                                        &TopicHistory::replicas, &TopicHistory::places>{};
};

// The start of the body of every statement about a topic whose type is above topic_note.
struct TopicExtension {
  TopicId topic;
  static constexpr auto fields = Fields<&TopicExtension::topic>{};
};

// Body of a statement of type configuration: its issuer, a replica by the one before, has accepted in ballot
// (round, proposer, start) that these are the topic's replicas by configuration `number`. The founding is
// number 1. The same words of a quorum are a decision.
struct Configuration {
  Digest founding;  // hash of its statement: another one of the same name has its own
  std::uint64_t number = 0, round = 0;
  PeerId proposer;
  Incarnation start;
  Bytes replicas;
  static constexpr auto fields =
      Fields<&Configuration::founding, &Configuration::number, &Configuration::round,
             &Configuration::proposer, &Configuration::start, &Configuration::replicas>{};
};

// Body of a statement of type topic_update: any peer changes these fields of a declared contract. The
// statement with the highest version applies. Release 0.1.0 skips it.
struct TopicUpdate {
  Digest genesis;
  std::uint64_t retain_us = 0, retain_bytes = 0, retain_count = 0;
  std::uint32_t replicas = 0;
  static constexpr auto fields =
      Fields<&TopicUpdate::genesis, &TopicUpdate::retain_us, &TopicUpdate::retain_bytes,
             &TopicUpdate::retain_count, &TopicUpdate::replicas>{};
};

// Body of a statement of type topic_recovery: any peer makes `survivor` the only replica, without a quorum.
// Release 0.1.0 skips it.
struct TopicRecovery {
  Digest genesis;
  std::uint64_t recoveries = 0;  // of the topic, including this one
  PeerId survivor;
  static constexpr auto fields =
      Fields<&TopicRecovery::genesis, &TopicRecovery::recoveries, &TopicRecovery::survivor>{};
};

// Receiver: check each signature, merge, and tell its other neighbours what was new. An unknown topic without
// its genesis: fetch it.
struct TopicPush {
  static constexpr Kind kind = Kind::topic_push;
  TopicTag topic;
  std::uint64_t version = 0;  // of the sender's whole record
  Bytes statements;           // one behind the other: the whole record, or what changed in it
  static constexpr auto fields = Fields<&TopicPush::topic, &TopicPush::version, &TopicPush::statements>{};
};

// The push of an implicit topic. It appends the rest of the topic's lease, which release 0.1.0 skips.
// Receiver: as for TopicPush, but ignore an unknown topic whose lease is over.
struct LeasedTopicPush {
  static constexpr Kind kind = Kind::topic_push;
  TopicTag topic;
  std::uint64_t version = 0;
  Bytes statements;
  std::uint32_t lease_ms = 0;
  static constexpr auto fields = Fields<&LeasedTopicPush::topic, &LeasedTopicPush::version,
                                        &LeasedTopicPush::statements, &LeasedTopicPush::lease_ms>{};
};

struct TopicLease {
  TopicTag topic;
  std::uint32_t lease_ms = 0;
  static constexpr auto fields = Fields<&TopicLease::topic, &TopicLease::lease_ms>{};
};

// Sent only to peers with flag_lifecycle. Receiver: keep these implicit topics at least so long, pass on the
// leases that were news, and fetch the topics that it lacks.
struct TopicLeases {
  static constexpr Kind kind = Kind::topic_leases;
  List<TopicLease, topic_names_max> leases;
  static constexpr auto fields = Fields<&TopicLeases::leases>{};
};

struct TopicVersion {
  TopicTag topic;
  std::uint64_t version = 0;
  static constexpr auto fields = Fields<&TopicVersion::topic, &TopicVersion::version>{};
};

// Receiver: fetch those it has not, or has in another version.
struct TopicNames {
  static constexpr Kind kind = Kind::topic_names;
  List<TopicVersion, topic_names_max> topics;
  static constexpr auto fields = Fields<&TopicNames::topics>{};
};

// Receiver: answer each with TOPIC_PUSH of the whole record, as far as it has it.
struct TopicFetch {
  static constexpr Kind kind = Kind::topic_fetch;
  List<TopicTag, topic_names_max> topics;
  static constexpr auto fields = Fields<&TopicFetch::topics>{};
};

// Sent only to peers with flag_lifecycle. Receiver: answer with NAME_ANSWER.
struct NameQuery {
  static constexpr Kind kind = Kind::name_query;
  std::uint32_t token = 0;
  std::string_view name;
  static constexpr auto fields = Fields<&NameQuery::token, &NameQuery::name>{};
};

// The prefix topic that carries the name, the sender's topic of the name, and its newest other records of
// the name, removed or not. Receiver: fetch them.
struct NameAnswer {
  static constexpr Kind kind = Kind::name_answer;
  std::uint32_t token = 0;
  List<TopicVersion, 8> records{};
  static constexpr auto fields = Fields<&NameAnswer::token, &NameAnswer::records>{};
};

// It precedes the answer to a NAME_QUERY or LEAF_WATCH. A creation of the name may have been decided by
// nodes that have not answered. Receiver: do not call the name absent. Older releases skip it.
struct NameUndecided {
  static constexpr Kind kind = Kind::name_undecided;
  std::string_view name;
  static constexpr auto fields = Fields<&NameUndecided::name>{};
};

// Claims and lists of base/ranges.hpp over the sorted map topic tag -> version. Receiver: answer with what
// differs, empty if nothing does; fetch and push the differences. An empty frame gets no answer.
struct DirectoryRanges {
  static constexpr Kind kind = Kind::directory_ranges;
  Bytes items;
  static constexpr auto fields = Fields<&DirectoryRanges::items>{};
};

}  // namespace boato::wire
