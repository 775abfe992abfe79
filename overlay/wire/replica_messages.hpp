// SPDX-License-Identifier: Apache-2.0
// Messages between the replicas of a topic and those who publish in it. Each comment states the receiver's
// duty.
#pragma once

#include "overlay/wire/fields.hpp"
#include "overlay/wire/kind.hpp"

#include <cstdint>
#include <tuple>

namespace boato::wire {

// The sender is a replica, and has on disk all events of these streams up to each number, payload and
// signature; `streams` as HAVE, without runs: held never steps over a hole. Receiver: the publisher of the
// streams counts it towards its receipts while the link lives (who comes back says it again, and may have
// lost its disk); anybody else ignores it.
// `configuration`: that which the sender follows. Of a later one than the publisher knows it does not count:
// it belongs to a quorum of others.
struct Held {
  static constexpr Kind kind = Kind::held;
  TopicTag topic;
  Bytes streams;
  std::uint64_t configuration = 0;
  static constexpr auto fields = Fields<&Held::topic, &Held::streams, &Held::configuration>{};
};

// The sender is a publisher, and no longer sends its events up to `upto`. In a memory topic the replicas have
// held them. In a disk topic they were evicted before the topic was declared. Receiver: a replica that lacks
// them starts the stream after that number; anybody else ignores it.
struct Settled {
  static constexpr Kind kind = Kind::settled;
  TopicTag topic;
  Seq upto;
  static constexpr auto fields = Fields<&Settled::topic, &Settled::upto>{};
};

// SETTLED in a memory topic with checkpoints: the events were committed in this generation of the log, or
// earlier. Receiver: a replica that has caught up stops waiting for them if its log has a later generation.
struct SettledBefore {
  static constexpr Kind kind = Kind::settled;
  TopicTag topic;
  Seq upto;
  std::uint64_t generation = 0;
  static constexpr auto fields =
      Fields<&SettledBefore::topic, &SettledBefore::upto, &SettledBefore::generation>{};
};

// Answers a PULL in place of HAVE_NOT. The sender has no evidence about the events: it has closed the topic,
// or is a replica that cannot deny them and knows of no publisher to wait for. It needs `flag_denials`.
struct Abstention {
  static constexpr Kind kind = Kind::have_not;
  TopicTag topic;
  Bytes denied;  // In a disk topic, a peer that is no replica puts its denials here. Otherwise it is empty.
  Bytes streams;
  static constexpr auto fields = Fields<&Abstention::topic, &Abstention::denied, &Abstention::streams>{};
};

// Who the replicas of a topic will be, as one of the present ones proposes it:
// overlay/replica/succession.hpp. `number`: of the configuration that is to be decided; (round, sender and
// its start) is the ballot.
enum class NominateStep : std::uint8_t {
  ready = 0,    // to newcomers: keep the topic, and answer once you hold what the present replicas hold
  promise = 1,  // take part in no lower ballot, and say what you have accepted
  accept = 2,   // answer with your signed word that these are the replicas
};
struct Nominate {
  static constexpr Kind kind = Kind::nominate;
  TopicTag topic;
  std::uint64_t number = 0;
  NominateStep step{};
  std::uint64_t round = 0;
  Bytes replicas;  // wire/replica_set.hpp; of a promise none
  static constexpr auto fields =
      Fields<&Nominate::topic, &Nominate::number, &Nominate::step, &Nominate::round, &Nominate::replicas>{};
};

// Not granted: `higher` is the round that was promised to another, 0 if the sender has another reason.
// `statement`: of type configuration, what the sender has accepted of this number.
struct Nominated {
  static constexpr Kind kind = Kind::nominated;
  TopicTag topic;
  std::uint64_t number = 0;
  NominateStep step{};
  std::uint64_t round = 0;
  bool granted = false;
  std::uint64_t higher = 0;
  Bytes statement;
  static constexpr auto fields =
      Fields<&Nominated::topic, &Nominated::number, &Nominated::step, &Nominated::round, &Nominated::granted,
             &Nominated::higher, &Nominated::statement>{};
};

// The sender wants to leave, and was a replica before this configuration. Sent only to peers with
// flag_lifecycle. Receiver: answer with TRANSFER_DONE if it has caught up for the configuration.
struct TransferQuery {
  static constexpr Kind kind = Kind::transfer_query;
  TopicTag topic;
  std::uint64_t configuration = 0;
  static constexpr auto fields = Fields<&TransferQuery::topic, &TransferQuery::configuration>{};
};

// The sender needs nothing more from the replicas of earlier configurations.
struct TransferDone {
  static constexpr Kind kind = Kind::transfer_done;
  TopicTag topic;
  std::uint64_t configuration = 0;
  static constexpr auto fields = Fields<&TransferDone::topic, &TransferDone::configuration>{};
};

}  // namespace boato::wire
