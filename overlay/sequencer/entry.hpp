// SPDX-License-Identifier: Apache-2.0
// What the voters' log consists of.
#pragma once

#include "overlay/stream/stream_key.hpp"
#include "overlay/wire/event_group.hpp"
#include "overlay/wire/order_messages.hpp"
#include "overlay/wire/replica_set.hpp"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <vector>

namespace boato {

using wire::LogPosition;
using wire::OrderEpoch;

// One voter: a peer, and which life of it. One that has lost what it remembered is another voter under the
// same name, and counts only after the others have seated it (ordering.md 1). `place` names it in epochs and
// turns; nobody else has that place in this configuration, nor in the one before or behind it.
struct Seat {
  std::uint8_t place = 0;
  PeerId peer;
  Incarnation life;
  bool operator==(const Seat&) const = default;
};
inline constexpr std::size_t places_max = 2 * wire::voters_max;

// Whose word counts. `generation` rises when the log is founded anew, because too many have lost theirs:
// numbers may then come twice, and whoever reads them must know. `number` is that of the topic's
// configuration, and rises when other peers are to be its voters.
struct Seats {
  std::uint64_t generation = 0;
  std::uint64_t number = 1;
  std::vector<Seat> voters;  // by place
  [[nodiscard]] std::size_t quorum() const { return voters.size() / 2 + 1; }
  [[nodiscard]] bool has(const PeerId& peer) const {
    return std::ranges::find(voters, peer, &Seat::peer) != voters.end();
  }
  [[nodiscard]] wire::ReplicaSet peers() const {
    std::vector<PeerId> peers;
    for (const Seat& seat : voters) peers.push_back(seat.peer);
    return wire::ReplicaSet{peers};
  }
  bool operator==(const Seats&) const = default;
};

enum class EntryKind : std::uint8_t {
  run = 0,    // events [first, first + count) of one stream get the next numbers
  start = 1,  // the first of its epoch
  found = 2,  // the same, with seats: all before it lost the majority that knew it, or there was none
  seats = 3,  // one voter is seated anew, others are the voters, or the generation rises
};

struct Entry {
  EntryKind kind{};
  OrderEpoch epoch;
  StreamKey stream{};  // of a run
  Seq first{};
  std::uint32_t count = 0;
  Seats seats{};              // of found and seats
  std::uint64_t only_as = 0;  // of a run of one event: it gets this number or none; 0: whichever is next
  wire::EventGroup group{};   // of a run that is exactly this group
  bool operator==(const Entry&) const = default;
};

// A decided run, as it goes to the members.
struct OrderedRun {
  std::uint64_t generation = 0;
  std::uint64_t lsn = 0;
  std::uint64_t number = 0;  // of `first`; the events behind it have the next ones
  StreamKey stream;
  Seq first;
  std::uint32_t count = 0;  // 0: `first` wanted another number and has none; `number` goes to the next one
  // A refused group is announced by its last event.
  bool operator==(const OrderedRun&) const = default;
};

}  // namespace boato
