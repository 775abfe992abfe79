// SPDX-License-Identifier: Apache-2.0
// Turns the output of a compacted topic's reader into the topic's history. The reader reports the numbers
// below the floor as expired. Their survivors are in a checkpoint, which lies further on in the log. The
// events in between therefore wait here until the survivors have gone out. Loop thread only.
#pragma once

#include "node/engine/delivery/compacted_part.hpp"
#include "node/engine/delivery/endorsements.hpp"
#include "node/engine/delivery/shared_batch.hpp"

#include <deque>
#include <variant>

namespace boato {

class CompactedHistory {
 public:
  struct Output {
    std::function<void(SharedBatch* batch, std::uint32_t index, std::uint32_t count)> events;
    std::function<void(Item)> notice;  // a gap or a status; the removed numbers are `not_for_you`
  };

  // The history begins with the first event that was published at `start` or later.
  // A durable reader may have state from an earlier run.
  CompactedHistory(std::string topic, WallTime start, bool is_durable, Output output)
      : topic_{std::move(topic)}, start_{start}, output_{std::move(output)}, is_durable_{is_durable} {}

  // `record` is null if the topic was removed.
  void on_events(const TopicRecord* record, SharedBatch* batch, std::uint32_t index, std::uint32_t count);
  // `floor` is the lowest number that the replicas retain. `since` is that of the CompactionPolicy.
  void on_gap(const Gap& gap, std::uint64_t floor, std::uint64_t since);
  void on_status(Status status);
  // The newest tombstone that the checkpoints read so far have omitted, or 0.
  [[nodiscard]] std::uint64_t purged() const { return purged_; }

 private:
  struct Run {
    Event first;
    std::uint32_t count = 0;
  };
  using Step = std::variant<Run, Gap, Status>;

  [[nodiscard]] bool is_restoring() const { return next_ < end_; }
  void on_hidden(const TopicRecord* record, SharedBatch& batch, std::uint32_t index);
  void end_restoring_if_due();
  void restore(SharedBatch& batch, const CompactedPart& part, std::uint64_t purged);
  void skip_removed(std::uint64_t end);
  void skip_to(std::uint64_t number, Gap::Reason reason);
  void emit(Step step);
  void send(Step step);

  const std::string topic_;
  WallTime start_;  // the epoch once it is reached
  const Output output_;
  const bool is_durable_;
  bool has_delivered_ = false;
  std::uint64_t first_ = UINT64_MAX;  // The reader began at this number.
  std::uint64_t purged_ = 0;
  std::uint64_t missed_ = 0;  // The removed numbers up to here include a deletion that the reader needs.
  std::uint64_t next_ = 0, end_ = 0;  // the survivors among these numbers are awaited
  std::deque<Step> waiting_;
  Endorsements endorsements_;
  bool is_released_ = false;  // The event that deleted the awaited numbers has passed.
  bool is_live_ = false;
  bool begun_ = false;  // the reader has given more than expired numbers
};

}  // namespace boato
