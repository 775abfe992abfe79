// SPDX-License-Identifier: Apache-2.0
// The state of a peer's durable store.
#pragma once

#include <boato/peer.hpp>

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace boato {

// A replica on this peer that fetches missing or damaged events from the other replicas.
struct HealingReplica {
  std::string topic;
  std::string state;                       // "current", "behind", "damaged" or "empty"
  std::uint64_t missing = 0, damaged = 0;  // events
  std::uint64_t destroyed = 0;             // damaged events that no other replica has
  std::optional<Duration> remaining{};     // at the present rate; empty: the replica does not gain
};

struct StoreStatus {
  enum class State : std::uint8_t {
    none,  // the peer has no store: it has no data folder, or was never a replica of a disk topic
    ok,
    full,     // the store refuses new events until retention or the operator frees space
    blocked,  // all writes wait for a lock, for space or for a disk that hangs
    failed,   // the store writes nothing until the peer restarts
    damaged,  // the peer replaces the store as soon as the other replicas hold everything
  };
  State state = State::none;
  std::string reason;  // empty for `none` and `ok`
  std::vector<HealingReplica> healing{};
};

[[nodiscard]] std::string_view to_string(StoreStatus::State state);
// "1200 events are missing, about 4 s remain"
[[nodiscard]] std::string to_text(const HealingReplica& replica);
[[nodiscard]] StoreStatus store_status(Peer& peer);

}  // namespace boato
