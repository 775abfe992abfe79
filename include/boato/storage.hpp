// SPDX-License-Identifier: Apache-2.0
// The state of a peer's durable store.
#pragma once

#include <boato/peer.hpp>

#include <cstdint>
#include <string>
#include <string_view>

namespace boato {

struct StoreStatus {
  enum class State : std::uint8_t {
    none,  // the peer has no store: it has no data folder, or was never a replica of a disk topic
    ok,
    full,     // the store refuses new events until retention or the operator frees space
    blocked,  // all writes wait for a lock or for space, and are retried
    failed,   // the store writes nothing until the peer restarts
  };
  State state = State::none;
  std::string reason;  // empty for `none` and `ok`
};

[[nodiscard]] std::string_view to_string(StoreStatus::State state);
[[nodiscard]] StoreStatus store_status(Peer& peer);

}  // namespace boato
