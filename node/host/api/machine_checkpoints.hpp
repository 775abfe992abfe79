// SPDX-License-Identifier: Apache-2.0
// The checkpoints of a replicated state machine: their events, when one is due, and how one is read back.
#pragma once

#include <boato/machine.hpp>
#include <boato/topic.hpp>

#include "overlay/stream/checkpoint_assembler.hpp"

#include <cstdint>
#include <optional>
#include <vector>

namespace boato {

// What an event says of its place in a checkpoint.
struct CheckpointPart {
  std::uint64_t version = 0;           // of the state
  std::uint64_t offset = 0, size = 0;  // of this part in the state, and of the whole state
  bool last = false;

  [[nodiscard]] static std::optional<CheckpointPart> of(const Event& event);
};

// Publishes the state in parts. The last one releases the events that the state includes, and is returned.
[[nodiscard]] Result<Publication> publish_checkpoint(Topic& topic, const Machine::Snapshot& snapshot,
                                                     std::size_t part_bytes);

// Every replica counts the same log, so they agree on the operation at which a checkpoint is due. The replica
// that submitted that operation writes it. If no checkpoint follows, another one is due soon.
class CheckpointSchedule {
 public:
  explicit CheckpointSchedule(std::uint64_t bytes_min) : bytes_min_{bytes_min}, due_at_{bytes_min} {}

  // True if a checkpoint is due after this operation.
  [[nodiscard]] bool on_operation(const Event& operation);
  void on_checkpoint(std::uint64_t state_bytes);

 private:
  [[nodiscard]] std::uint64_t interval() const;

  const std::uint64_t bytes_min_;
  std::uint64_t state_bytes_ = 0, growth_ = 0, due_at_;
};

// Collects the events behind a gap until they include a whole checkpoint that reaches the first of them.
class CheckpointSearch {
 public:
  // The events must have consecutive numbers. Returns the state once it is complete.
  [[nodiscard]] std::optional<Machine::Snapshot> add(const Event& event);
  [[nodiscard]] const std::vector<Event>& events() const { return events_; }
  [[nodiscard]] std::uint64_t bytes() const { return bytes_; }

 private:
  std::vector<Event> events_;
  std::uint64_t bytes_ = 0;
  CheckpointAssembler assembler_;
};

}  // namespace boato
