// SPDX-License-Identifier: Apache-2.0
// Holds back an outbox's stream in a FIFO queue while the stream before it is being repaired.
//
// It waits only for events that this peer knows of. A subscription that began after the earlier stream is
// not owed that stream.
#pragma once

#include "overlay/order/fifo.hpp"
#include "overlay/stream/stream_set.hpp"
#include "overlay/wire/causes.hpp"

#include <vector>

namespace boato {

class PredecessorGate {
 public:
  explicit PredecessorGate(const StreamSet& streams) : streams_{streams} {}

  // Call it before the queue gets the batch.
  void on_batch(Time now, const Arrival& arrival, FifoOrder& queue, Effects& fx);
  // Call it after the queue has moved.
  void release(FifoOrder& queue, Effects& fx);
  void forget(StreamIndex stream);
  // A rumoured stream can be forgotten without any delivery, so the gate also polls.
  void on_deadline(Time now, FifoOrder& queue, Effects& fx);
  [[nodiscard]] Time next_deadline() const { return waiting_.empty() ? never : poll_at_; }

 private:
  struct Waiter {
    StreamIndex stream;
    wire::Cause predecessor;
  };
  [[nodiscard]] bool must_wait(const Waiter& waiter, const FifoOrder& queue) const;

  const StreamSet& streams_;
  std::vector<Waiter> waiting_;
  Time poll_at_{};
};

}  // namespace boato
