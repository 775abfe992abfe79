// SPDX-License-Identifier: Apache-2.0
// A keeper's duty to put the events of its binding into the queue. Every keeper that receives an event holds
// it until the log has it.
#pragma once

#include "overlay/queue/context.hpp"
#include "overlay/queue/duty.hpp"
#include "overlay/queue/state.hpp"

#include <deque>

namespace boato::queue {

class Intake {
 public:
  explicit Intake(const Context& context) : context_{context} {}

  // The put must have an origin. `exclusive`: no other keeper receives the event.
  void add(const Put& put, bool exclusive);
  [[nodiscard]] bool has_room() const;
  [[nodiscard]] bool empty() const { return entries_.empty(); }
  // Both count events. The log has the first done() of those that were added.
  [[nodiscard]] std::uint64_t added() const { return done_ + entries_.size(); }
  [[nodiscard]] std::uint64_t done() const { return done_; }

  // The queue takes `room` more messages.
  void run(Time now, const State& state, std::uint64_t room, Duration delay);
  // The state was replaced, so it may lack what was sent.
  void resend() { sent_ = sent_bytes_ = 0; }

 private:
  struct Entry {
    Origin origin;
    bool exclusive = false;
    Buffer operation;
  };

  const Context& context_;
  std::deque<Entry> entries_;
  std::size_t bytes_ = 0;
  std::size_t sent_ = 0, sent_bytes_ = 0;  // of the front entries
  std::uint64_t done_ = 0;
  Duty duty_;
};

}  // namespace boato::queue
