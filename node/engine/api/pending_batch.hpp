// SPDX-License-Identifier: Apache-2.0
// The events of one Topic::publish_all on their way into the outbox. They may have to wait for the
// publisher's rate limit, for room, and for the sequence numbers of earlier events. One thread at a time uses
// it.
#pragma once

#include "node/engine/topics/peer_common.hpp"
#include "overlay/wire/batch.hpp"

#include <memory>
#include <optional>
#include <vector>

namespace boato {

class PendingBatch {
 public:
  // `within` limits the wait for room, and again the wait for earlier events. A group needs no such wait.
  PendingBatch(std::shared_ptr<TopicHandle> topic, Duration within, std::size_t events, bool is_group);
  ~PendingBatch();
  PendingBatch(const PendingBatch&) = delete;
  PendingBatch& operator=(const PendingBatch&) = delete;

  // Copies the extras and the attributes of the event, but not its payload.
  void add(const wire::EventView& event);
  // Copies the payloads, so that the batch can outlive its call.
  void copy_payloads();
  [[nodiscard]] std::size_t size() const { return size_; }
  [[nodiscard]] const std::shared_ptr<TopicHandle>& topic() const { return topic_; }

  // Tries to put the events into the outbox, and returns the sequence number of the last one. It never waits.
  // Empty: call it again later, at next_deadline() at the latest. Errors: would_block, closed, and those of a
  // receipt.
  [[nodiscard]] std::optional<Result<Seq>> try_publish(Time now);
  [[nodiscard]] Time next_deadline(Time now) const { return now < *turn_ ? *turn_ : deadline_; }

 private:
  [[nodiscard]] std::optional<Result<void>> try_reserve(Time now);
  [[nodiscard]] std::optional<Result<Seq>> try_add_within_one_run(Time now);
  [[nodiscard]] Result<Seq> hand_over(const Result<Seq, Errc>& added);
  Bytes keep(Bytes data) { return kept_.emplace_back(data.begin(), data.end()); }

  const std::shared_ptr<TopicHandle> topic_;
  const Duration within_;
  const bool is_group_;
  std::vector<wire::EventView> events_;
  std::vector<std::vector<std::byte>> kept_;
  std::size_t size_ = 0;
  std::optional<Time> turn_;  // when the rate limit admits the events; empty before the first try
  Time deadline_{};           // of the present wait
  bool reserved_ = false;     // the batch holds room, and has not passed it to the outbox
  Seq awaited_;               // an earlier event that must have its number first; 0: none
};

}  // namespace boato
