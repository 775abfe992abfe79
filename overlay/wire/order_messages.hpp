// SPDX-License-Identifier: Apache-2.0
// Messages between the voters of a topic: their log, its turns, its epochs. Each comment
// states the receiver's duty; the rules are those of docs/design/sequencer.md.
#pragma once

#include "overlay/wire/fields.hpp"
#include "overlay/wire/kind.hpp"

#include <compare>
#include <cstdint>
#include <tuple>
#include <type_traits>

namespace boato::wire {

// Unique for each candidacy: who stands counts rounds, and its incarnation never comes again. Compares by
// round first; the voter is named by its place in the founding.
struct OrderEpoch {
  std::uint64_t round = 0;
  std::uint8_t voter = 0;
  Incarnation incarnation;
  auto operator<=>(const OrderEpoch&) const = default;
  static constexpr auto fields = Fields<&OrderEpoch::round, &OrderEpoch::voter, &OrderEpoch::incarnation>{};
};

// How far a log goes: the epoch of its last entry, then its length. The greater of two holds all that was
// committed in both (rule A8).
struct LogPosition {
  OrderEpoch epoch;
  std::uint64_t lsn = 0;
  auto operator<=>(const LogPosition&) const = default;
  static constexpr auto fields = Fields<&LogPosition::epoch, &LogPosition::lsn>{};
};

inline constexpr std::uint8_t no_holder = 0xff;

// What a voter says of itself with every message about the log.
struct VoterState {
  OrderEpoch epoch;          // the latest it has promised
  std::uint64_t turn = 0;    // the latest of this epoch that it has seen at work
  std::uint8_t holder = 0;   // whose turn that is; no_holder: nobody's
  Incarnation life;          // of what it remembers: another one after it has lost its log
  std::uint64_t end = 0;     // it holds all entries up to here, with payload; 0: not of this epoch's log
  std::uint64_t commit = 0;  // it knows these to be decided
  static constexpr auto fields = Fields<&VoterState::epoch, &VoterState::turn, &VoterState::holder,
                                        &VoterState::life, &VoterState::end, &VoterState::commit>{};
};

// Entries of the sender's log behind `after`, whose chain is `chain`. Receiver: takes them if its own log is
// no later and has the same beginning, acknowledges what it holds with payload, else asks from where they
// part.
struct Order {
  static constexpr Kind kind = Kind::order;
  TopicTag topic;
  VoterState state;
  OrderEpoch log;  // of the last entry of the sender's log
  std::uint64_t after = 0;
  std::uint64_t chain = 0;
  Bytes entries;  // overlay/sequencer/entry_codec.hpp
  static constexpr auto fields =
      Fields<&Order::topic, &Order::state, &Order::log, &Order::after, &Order::chain, &Order::entries>{};
};

// The sender's state. Receiver: counts it towards commits; answers with its own state if asked, and with
// entries behind `from` if those are wanted or if it holds the turn.
enum class OrderWish : std::uint8_t { nothing = 0, state = 1, entries = 2 };
struct Ordered {
  static constexpr Kind kind = Kind::ordered;
  TopicTag topic;
  VoterState state;
  std::uint64_t from = 0;
  OrderWish wish{};
  static constexpr auto fields = Fields<&Ordered::topic, &Ordered::state, &Ordered::from, &Ordered::wish>{};
};

// The next turn is the receiver's, if it is this life of it: it goes on numbering exactly behind `after`.
struct GrantTurn {
  static constexpr Kind kind = Kind::grant_turn;
  TopicTag topic;
  OrderEpoch epoch;
  std::uint64_t turn = 0;
  Incarnation life;
  std::uint64_t after = 0;
  std::uint64_t chain = 0;
  static constexpr auto fields = Fields<&GrantTurn::topic, &GrantTurn::epoch, &GrantTurn::turn,
                                        &GrantTurn::life, &GrantTurn::after, &GrantTurn::chain>{};
};

// Would the receiver follow? It answers and changes nothing.
struct Canvass {
  static constexpr Kind kind = Kind::canvass;
  TopicTag topic;
  std::uint64_t attempt = 0;
  LogPosition position;
  static constexpr auto fields = Fields<&Canvass::topic, &Canvass::attempt, &Canvass::position>{};
};
struct Canvassed {
  static constexpr Kind kind = Kind::canvassed;
  TopicTag topic;
  std::uint64_t attempt = 0;
  bool yes = false;
  Incarnation life;
  OrderEpoch promised;
  LogPosition position;
  static constexpr auto fields = Fields<&Canvassed::topic, &Canvassed::attempt, &Canvassed::yes,
                                        &Canvassed::life, &Canvassed::promised, &Canvassed::position>{};
};

// The sender stands for this epoch. Receiver: promises it, durably and before it answers, unless it has
// promised as much before or its own log goes further; from then on it acknowledges nothing of earlier ones.
struct Prepare {
  static constexpr Kind kind = Kind::prepare;
  TopicTag topic;
  OrderEpoch epoch;
  LogPosition position;
  static constexpr auto fields = Fields<&Prepare::topic, &Prepare::epoch, &Prepare::position>{};
};
struct Promise {
  static constexpr Kind kind = Kind::promise;
  TopicTag topic;
  OrderEpoch epoch;  // that was asked for
  bool yes = false;
  Incarnation life;
  OrderEpoch promised;   // before this one; if it refuses: what stands against it
  LogPosition position;  // of its own log
  static constexpr auto fields = Fields<&Promise::topic, &Promise::epoch, &Promise::yes, &Promise::life,
                                        &Promise::promised, &Promise::position>{};
};

// The state of the sender's log at an entry that is decided, for a voter that lacks entries the sender has
// let go, or that has lost its own. Receiver: goes on from there, unless its own log has that entry.
struct OrderSnapshot {
  static constexpr Kind kind = Kind::order_snapshot;
  TopicTag topic;
  VoterState state;
  Bytes snapshot;  // overlay/sequencer/entry_codec.hpp
  static constexpr auto fields =
      Fields<&OrderSnapshot::topic, &OrderSnapshot::state, &OrderSnapshot::snapshot>{};
};

// A message between voters, with the first bytes of the hash of the sender's creation record appended.
// Release 0.1.0 skips that field and does not send it. Receiver: ignore a voter of another creation record,
// because both have the topic's tag but separate logs.
template <class M, class Base = std::remove_const_t<decltype(M::fields)>>
struct WithGenesis;
template <class M, auto... Members>
struct WithGenesis<M, Fields<Members...>> : M {
  std::uint32_t genesis = 0;
  static constexpr auto fields = Fields<Members..., &WithGenesis::genesis>{};
};

// How far streams of a uniform topic are decided; `streams` as HAVE, without runs. A member `asks` when it
// has waited long for the order channel to say so; a voter answers with what it knows of these streams.
// Receiver of the answer: hands out what lies below, if a voter says it.
struct Decided {
  static constexpr Kind kind = Kind::decided;
  TopicTag topic;
  bool asks = false;
  Bytes streams;
  static constexpr auto fields = Fields<&Decided::topic, &Decided::asks, &Decided::streams>{};
};

// Sent only to peers with flag_lifecycle. A member `asks` when a voter has announced sequence numbers of a
// generation below the one that the member knows. Receiver: if its log has at least this generation, answer
// with the log's generation. Otherwise have the leader raise it.
struct KnownGeneration {
  static constexpr Kind kind = Kind::known_generation;
  TopicTag channel;
  bool asks = false;
  std::uint64_t generation = 0;
  static constexpr auto fields =
      Fields<&KnownGeneration::channel, &KnownGeneration::asks, &KnownGeneration::generation>{};
};

}  // namespace boato::wire
