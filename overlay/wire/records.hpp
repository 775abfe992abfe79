// SPDX-License-Identifier: Apache-2.0
// Bodies of statements: what a peer says about itself. Each is a flat msgpack array of its fields; later
// versions append fields.
#pragma once

#include "overlay/wire/codec.hpp"

#include <string_view>
#include <tuple>

namespace boato::wire {

enum PeerFlags : std::uint32_t {
  flag_no_inbound = 1,  // cannot accept connections: dials its neighbours itself
  flag_guest =
      2,          // stays briefly: forwards for nobody, is never a replica, is no neighbour of others' choice
  flag_weak = 4,  // asks for small parts of the work
  flag_leaving = 8,        // roster entry: membership ends with this version
  flag_storage = 16,       // keeps a store, and is willing to be a replica
  flag_replica = 32,       // roster entry: is sent everything, whatever interest its application has
  flag_lifecycle = 64,     // answers NAME_QUERY, and continues its stream when a topic gets another contract
  flag_by_pattern = 128,   // roster entry: it is a PatternRosterEntry
  flag_resumed = 256,      // roster entry: it is a ResumedRosterEntry
  flag_circuits = 512,     // accepts relayed links
  flag_relay = 1024,       // carries circuits for other peers
  flag_introduces = 2048,  // understands the messages of address_messages.hpp
  flag_access = 4096,      // understands the messages of access_messages.hpp
  flag_register = 8192,    // understands the messages of node_messages.hpp
  flag_routes = 16384,     // routes every kind of topic by content and by site, and understands PUNCH
  flag_reports = 32768,    // answers the queries of report_messages.hpp
  flag_groups = 65536,     // as a voter, understands event_group.hpp
  flag_denials = 131072,   // as a publisher, does not deny events that it still sends to the replicas
  flag_leaf = 262144,      // a guest with one parent; in a roster entry: the parent serves it in this topic
  flag_serves_leaves = 524288,  // understands leaf_messages.hpp and number_messages.hpp
  flag_parent = 1048576,        // roster entry, with flag_replica: it receives every event for its leaves
  flag_outbox = 2097152,        // may send the events of its earlier incarnations
  flag_polls = 4194304,         // roster entry: it polls for sequence numbers, and needs no announcements
  // It orders statements by precedence.hpp, draws its incarnations at random, remembers every stream of a
  // publisher in a voter's log, and counts only nodes with a data folder as voters.
  flag_ranks = 8388608,
  // Understands key_messages.hpp, ENDED, conditions on a key and logs with many streams. It compares no
  // removed topics over a guest's link.
  flag_indexes = 16777216,
  flag_folder = 33554432,  // node record: the node has a data folder
  flag_founder =
      67108864,            // node record: it has no seeds and no admission, so it founds an overlay by itself
  flag_moved = 134217728,  // roster entry, with flag_resumed: the earlier events had another declaration
  // As a replica, it endorses checkpoints and leaves the duties of a topic to the elected leader.
  flag_endorses = 268435456,
  flag_joins = 536870912,     // takes several batches in one PAST_GIVE, and answers INDEX_READ
  flag_patient = 1073741824,  // delays the TAKEN of a patient CAST, and understands TAKEN_ASK
};
// Peers with this flag understand PatternRosterEntry.
inline constexpr std::uint32_t flag_takes_patterns = flag_patient;
// Peers with this flag can use unsigned topics. Release 0.5.0 has added both.
inline constexpr std::uint32_t flag_unsigned_topics = flag_ranks;
// The flags that every peer of this release has.
inline constexpr std::uint32_t release_flags =
    flag_lifecycle | flag_circuits | flag_introduces | flag_access | flag_register | flag_routes |
    flag_reports | flag_groups | flag_denials | flag_serves_leaves | flag_indexes | flag_endorses |
    flag_joins | flag_ranks | flag_patient;
inline constexpr std::uint32_t leaf_flags = flag_leaf | flag_guest | flag_weak | flag_no_inbound;

// Statement type 1. Travels in the handshake's identity payload.
struct PeerRecord {
  AddressList addresses;
  std::uint32_t flags = 0;
  std::string_view name;  // for people; at most 64 bytes
  Bytes attributes;       // as in events, at most 256 bytes
  static constexpr auto fields =
      Fields<&PeerRecord::addresses, &PeerRecord::flags, &PeerRecord::name, &PeerRecord::attributes>{};
};

// Statement type 2.
struct RosterEntry {
  TopicId topic;
  AddressList addresses;
  std::uint32_t flags = 0;
  std::string_view
      interest;  // canonical predicate: "true" = everything, "false" = publishes only; at most 1 KiB
  Bytes attributes;
  static constexpr auto fields = Fields<&RosterEntry::topic, &RosterEntry::addresses, &RosterEntry::flags,
                                        &RosterEntry::interest, &RosterEntry::attributes>{};
};

// Where a publisher's stream continues after it had released the topic.
struct Resumption {
  std::uint64_t after = 0;    // the last number that may have been used; 0: the stream starts at 1
  std::uint64_t idle_ms = 0;  // nothing was published for at least this long before
  bool is_moved = false;      // It travels as flag_moved.
  static constexpr auto fields = Fields<&Resumption::after, &Resumption::idle_ms>{};
};

// A RosterEntry with appended fields, which release 0.1.0 skips.
struct ResumedRosterEntry {
  RosterEntry entry;
  Resumption resumption;
  static constexpr auto fields = Fields<&ResumedRosterEntry::entry, &ResumedRosterEntry::resumption>{};
};

// A relay that a peer keeps a direct link to.
struct RelayHint {
  PeerId id;
  AddressList addresses;
  static constexpr auto fields = Fields<&RelayHint::id, &RelayHint::addresses>{};
};
using RelayHints = List<RelayHint, 2>;

// The roster entry of a peer that accepts no connections. Release 0.1.0 skips the appended fields.
struct RelayedRosterEntry {
  ResumedRosterEntry resumed;
  RelayHints relays;
  static constexpr auto fields = Fields<&RelayedRosterEntry::resumed, &RelayedRosterEntry::relays>{};
};

// The roster entry of a process that has found an earlier run of its peer in the topic's record. The entry
// replaces that one, which may be the only trace of a publisher. Release 0.4.0 skips the appended field.
struct SucceedingRosterEntry {
  RelayedRosterEntry relayed;
  Incarnation former_run;
  static constexpr auto fields =
      Fields<&SucceedingRosterEntry::relayed, &SucceedingRosterEntry::former_run>{};
};

inline constexpr std::size_t entry_patterns_max = 8;

// The roster entry of a pattern subscriber, for all topics that its patterns match. Its topic id is zero.
struct PatternRosterEntry {
  SucceedingRosterEntry succeeding;
  List<std::string_view, entry_patterns_max> patterns;
  static constexpr auto fields = Fields<&PatternRosterEntry::succeeding, &PatternRosterEntry::patterns>{};
};

// A peer as others speak of it: a hint that may cause a dial, never more.
struct PeerSample {
  PeerId id;
  Incarnation incarnation;
  std::uint32_t age_s = 0;  // of the newest evidence that it lives, told on with the sample
  std::uint32_t flags = 0;
  AddressList addresses;
  static constexpr auto fields = Fields<&PeerSample::id, &PeerSample::incarnation, &PeerSample::age_s,
                                        &PeerSample::flags, &PeerSample::addresses>{};
};

template <Group T>
Result<std::size_t, Errc> encode_record(const T& record, std::span<std::byte> room) {
  Packer pk{room};
  pk.array(width<T>);
  put(pk, record);
  if (pk.overflow()) return Errc::too_large;
  return pk.used();
}

template <Group T>
[[nodiscard]] bool decode_record(Bytes bytes, T& record) {
  Cursor in{bytes};
  std::uint32_t count = 0;
  if (!in.array(count) || count < width<T> || !get(in, record)) return false;
  for (std::size_t i = width<T>; i < count; ++i)
    if (!in.skip(1)) return false;
  return in.rest().empty();
}

}  // namespace boato::wire
