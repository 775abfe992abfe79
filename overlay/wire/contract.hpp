// SPDX-License-Identifier: Apache-2.0
// A contract as it is signed: a flat array of its fields in the order of struct Contract. One contract has
// one encoding, so equal bytes and equal contracts are the same thing.
#pragma once

#include <boato/types.hpp>

#include "overlay/base/strong.hpp"

#include <algorithm>
#include <chrono>
#include <cstddef>
#include <span>

namespace boato::wire {

inline constexpr std::uint32_t contract_replicas_max = 9;
inline constexpr std::size_t contract_bytes_max = 320;  // with a domain of 255 bytes

inline constexpr std::size_t note_bytes_max = 2048;

// Whether its fields are within their limits: known enumerators, replicas 1 to 9, a domain that is empty or a
// topic name, a short note.
[[nodiscard]] bool is_contract(const Contract& contract);

// Every event has a number, the same for everybody.
[[nodiscard]] constexpr bool is_total(boato::Order order) {  // wire::Order is a message
  return order == boato::Order::total || order == boato::Order::total_causal;
}
// Its replicas decide, by majority, before anybody is handed an event: of its number, or that it is held.
[[nodiscard]] inline bool is_decided(const Contract& contract) {
  return is_total(contract.order) || contract.reliability == Reliability::uniform;
}
// Replicas keep it, whom its founding names: on disk, or because they decide of its events.
[[nodiscard]] inline bool has_replicas(const Contract& contract) {
  return contract.durability == Durability::disk || is_decided(contract);
}

// Release 0.4.0 and earlier take such a contract for a later one, and do not use the topic.
[[nodiscard]] inline bool is_unsigned(const Contract& contract) { return contract.signing == Signing::none; }

// Release 0.1.0 knows neither notes nor checkpoints, so it cannot be a replica of such a topic.
[[nodiscard]] inline bool is_extended(const Contract& contract) {
  return contract.hold == Hold::checkpoint || !contract.note.empty();
}

// Where no replicas keep a reliable topic its members do, so much longer than caches hold anything else. A
// day at most: rosters forget who has been away for longer.
[[nodiscard]] inline Duration retention_in_caches(const Contract& contract) {
  constexpr Duration most = std::chrono::hours{24};
  if (contract.reliability == Reliability::unreliable || has_replicas(contract)) return Duration{0};
  return contract.retain_for == Duration{0} ? most : std::min<Duration>(contract.retain_for, most);
}

// The encoding, in `room` (contract_bytes_max is enough). The contract is within its limits (checked).
// It has no min_replicas and no note. Hold::checkpoint is written as Hold::cursors, which release 0.1.0
// carries, but refuses to use with a total order.
[[nodiscard]] Bytes encode_contract(const Contract& contract, std::span<std::byte> room);

// False: not the encoding of a contract within its limits. Unknown enumerators are refused: a promise that is
// not understood cannot be kept.
[[nodiscard]] bool decode_contract(Bytes bytes, Contract& contract);

// Reads a contract that decode_contract() refuses because it has more fields or other values. `contract` gets
// the fields that this release can represent. False: it is no contract of any release.
[[nodiscard]] bool decode_later_contract(Bytes bytes, Contract& contract);

}  // namespace boato::wire
