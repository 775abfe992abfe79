// SPDX-License-Identifier: Apache-2.0
// The checkpoints of a replicated state machine: their events, and how one is read back.
#pragma once

#include <boato/machine.hpp>
#include <boato/topic.hpp>

#include "node/engine/topics/peer_common.hpp"
#include "overlay/stream/checkpoint_assembler.hpp"
#include "overlay/stream/checkpoint_driver.hpp"

#include <cstdint>
#include <optional>
#include <utility>
#include <vector>

namespace boato {

// What an event says of its place in a checkpoint.
struct CheckpointPart {
  std::uint64_t version = 0;           // of the state
  std::uint64_t offset = 0, size = 0;  // of this part in the state, and of the whole state
  bool last = false;

  [[nodiscard]] static std::optional<CheckpointPart> of(const Event& event);
};

// Publishes the state in parts. The last one is returned. In a topic with Hold::checkpoint, it releases the
// events that the state includes.
[[nodiscard]] Result<Publication> publish_checkpoint(CheckpointDriver& driver, Topic& topic,
                                                     const Machine::Snapshot& snapshot,
                                                     std::size_t part_bytes, const PublishWaits& waits);

// The approximate size of an event in a replica's store.
[[nodiscard]] std::uint64_t stored_bytes_of(const Event& event);

// Collects the events behind a gap until they include a whole checkpoint that reaches the first of them.
class CheckpointSearch {
 public:
  // The events must have consecutive numbers. Returns the state once it is complete.
  [[nodiscard]] std::optional<Machine::Snapshot> add(const Event& event);
  [[nodiscard]] const std::vector<Event>& events() const { return events_; }
  [[nodiscard]] std::uint64_t bytes() const { return bytes_; }
  // Whether a part of a checkpoint has arrived since the last call.
  [[nodiscard]] bool take_progress() { return std::exchange(has_progress_, false); }

 private:
  std::vector<Event> events_;
  std::uint64_t bytes_ = 0;
  bool has_progress_ = false;
  CheckpointAssembler assembler_;
};

}  // namespace boato
