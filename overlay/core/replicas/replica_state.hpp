// SPDX-License-Identifier: Apache-2.0
// The state of this peer's replica of a topic, with its order channel and its voter. It is computed from the
// frontiers and the store. Hand-over, replacement, `nodes check`, readiness and health all read it.
#pragma once

#include "overlay/base/strong.hpp"

#include <cstdint>
#include <string_view>

namespace boato {

class TopicState;

struct ReplicaState {
  // A later value is worse.
  enum class Kind : std::uint8_t {
    current,
    behind,   // It lacks events or its voter slot, or its store takes no events.
    damaged,  // Its store has failed, or has events that await a repair.
    empty,    // It has lost its copy, and has not fetched all of it again.
  };

  Kind kind = Kind::current;
  // These are numbers of events. Those of the order channel count only while the topic has none.
  std::uint64_t missing = 0, damaged = 0;
  std::uint64_t destroyed = 0;  // They are damaged, and no other replica has them.
  bool can_store = true;

  [[nodiscard]] bool is_current() const { return kind == Kind::current; }
  [[nodiscard]] std::string_view name() const;
};

// This peer must be a replica of the topic.
[[nodiscard]] ReplicaState replica_state(Time now, const TopicState& topic);

}  // namespace boato
