// SPDX-License-Identifier: Apache-2.0
// Messages of relayed links. They are sent only to peers with flag_circuits.
#pragma once

#include "overlay/wire/fields.hpp"
#include "overlay/wire/kind.hpp"

#include <cstdint>

namespace boato::wire {

inline constexpr std::size_t circuit_hops_max = 8;
inline constexpr std::uint64_t circuit_first_window = std::uint64_t{16} << 10;  // credit of a new circuit
// Both ends and the relays between them, in order.
using Path = List<PeerId, circuit_hops_max + 1>;

// Reliable flow. `circuit` names the circuit on this link: the end with the smaller key uses odd numbers.
// Receiver: extend the circuit to the next peer of the path, or answer the handshake if it is the last.
struct CircuitOpen {
  static constexpr Kind kind = Kind::circuit_open;
  std::uint64_t circuit = 0;
  Path path;
  static constexpr auto fields = Fields<&CircuitOpen::circuit, &CircuitOpen::path>{};
};

// Reliable flow. The body holds bytes of the relayed link.
struct CircuitData {
  static constexpr Kind kind = Kind::circuit_data;
  std::uint64_t circuit = 0;
  std::uint64_t offset = 0;  // of the body in this direction of the circuit
  std::uint64_t total = 0;   // bytes of all circuits that were sent on this link, the body included
  bool acknowledge = false;  // receiver: answer CARRIER_ACK
  static constexpr auto fields =
      Fields<&CircuitData::circuit, &CircuitData::offset, &CircuitData::total, &CircuitData::acknowledge>{};
};

// Reliable flow, behind the last data. A refused CIRCUIT_OPEN is answered in the control flow.
struct CircuitClose {
  static constexpr Kind kind = Kind::circuit_close;
  std::uint64_t circuit = 0;
  static constexpr auto fields = Fields<&CircuitClose::circuit>{};
};

// Receiver: it may send the circuit's bytes up to this offset.
struct CircuitCredit {
  static constexpr Kind kind = Kind::circuit_credit;
  std::uint64_t circuit = 0;
  std::uint64_t limit = 0;
  static constexpr auto fields = Fields<&CircuitCredit::circuit, &CircuitCredit::limit>{};
};

// Repeats the total of a CIRCUIT_DATA that asked for it.
struct CarrierAck {
  static constexpr Kind kind = Kind::carrier_ack;
  std::uint64_t total = 0;
  static constexpr auto fields = Fields<&CarrierAck::total>{};
};

using AskedRelays = List<std::uint32_t, 64>;  // the first four bytes of their keys

// Receiver: answer PATH_ANSWER. Without a direct link to the target, first ask other relays if `depth` > 1.
struct PathQuery {
  static constexpr Kind kind = Kind::path_query;
  std::uint64_t query = 0;
  PeerId target;
  std::uint8_t depth = 0;  // relays that the path may still have, the receiver included
  bool thorough = false;   // ask also the relays that accept no connections, however many they are
  AskedRelays asked;       // by the peers before the receiver, which leaves them out
  static constexpr auto fields = Fields<&PathQuery::query, &PathQuery::target, &PathQuery::depth,
                                        &PathQuery::thorough, &PathQuery::asked>{};
};

struct PathAnswer {
  static constexpr Kind kind = Kind::path_answer;
  std::uint64_t query = 0;
  List<PeerId, circuit_hops_max - 1> relays;  // from the sender on; empty: no path was found
  std::uint32_t visited = 0;                  // relays that the query reached through the sender
  bool busy = false;                          // one of the relays prefers that another path is used
  bool hidden = false;  // the sender accepts no connections; a link in use carries no pings that would say so
  std::uint32_t queries = 0;  // that the sender and the relays behind it sent for this one
  static constexpr auto fields = Fields<&PathAnswer::query, &PathAnswer::relays, &PathAnswer::visited,
                                        &PathAnswer::busy, &PathAnswer::hidden, &PathAnswer::queries>{};
};

// Receiver: forward it along the path. The last peer dials the first at these addresses.
struct DialBack {
  static constexpr Kind kind = Kind::dial_back;
  Path path;
  AddressList addresses;
  static constexpr auto fields = Fields<&DialBack::path, &DialBack::addresses>{};
};

// The first frame on a direct connection that is to continue the relayed link with this tag.
struct LinkMove {
  static constexpr Kind kind = Kind::link_move;
  Bytes tag;
  static constexpr auto fields = Fields<&LinkMove::tag>{};
};

// The last frame on a relayed link that has moved.
struct LinkMoved {
  static constexpr Kind kind = Kind::link_moved;
  Bytes tag;
  static constexpr auto fields = Fields<&LinkMoved::tag>{};
};

enum class PunchStep : std::uint8_t {
  offer = 0,   // Receiver: answer with your own endpoint.
  answer = 1,  // Receiver: send `go`, and connect after half of the round trip.
  go = 2,      // Receiver: connect now.
};

// Sent on a relayed link. `endpoint` has the sender's public address, and the port that it will connect from.
struct Punch {
  static constexpr Kind kind = Kind::punch;
  PunchStep step{};
  AddressList endpoint;
  static constexpr auto fields = Fields<&Punch::step, &Punch::endpoint>{};
};

}  // namespace boato::wire
