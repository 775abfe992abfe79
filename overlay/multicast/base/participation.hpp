// SPDX-License-Identifier: Apache-2.0
// How this peer takes part in one topic: whether it is a member, and whether it receives events.
#pragma once

#include "overlay/base/strong.hpp"

#include <cstdint>

namespace boato {

class Participation {
 public:
  void join() {
    joined_ = true;
    guest_ = false;
  }
  void leave() {
    joined_ = false;
    phase_ = Phase::idle;
  }
  void become_guest() { guest_ = true; }
  // The roster is ready, and the mesh and the fingers are maintained.
  [[nodiscard]] bool joined() const { return joined_; }
  // A guest is no member. It publishes through one member, its entry.
  [[nodiscard]] bool guest() const { return guest_; }

  void begin_receiving(Time now) {
    if (receiving()) return;
    phase_ = Phase::starting;
    receiving_since_ = now;
  }
  void finish_start() { phase_ = Phase::started; }
  void stop_receiving() {
    phase_ = Phase::idle;
    wants_history_ = false;
  }
  // Batches are accepted, with or without start positions.
  [[nodiscard]] bool receiving() const { return phase_ != Phase::idle; }
  // Batches are accepted, but the start positions are still unknown.
  [[nodiscard]] bool starting() const { return phase_ == Phase::starting; }
  // Every event above the start positions must be delivered or reported as a gap.
  [[nodiscard]] bool started() const { return phase_ == Phase::started; }
  [[nodiscard]] Time receiving_since() const { return receiving_since_; }

  // With history, streams start at the oldest event that is still held instead of the newest.
  void want_history(bool wanted, Time owed_since) {
    wants_history_ = wanted;
    owed_since_ = owed_since;
  }
  // A pattern is older than the topics that it has matched.
  [[nodiscard]] Time subscribed_since() const {
    return wants_history_ && owed_since_ < receiving_since_ ? owed_since_ : receiving_since_;
  }
  [[nodiscard]] bool wants_history() const { return wants_history_; }
  [[nodiscard]] bool is_owed_everything() const { return wants_history_ && owed_since_ == never; }

 private:
  enum class Phase : std::uint8_t { idle, starting, started };

  bool joined_ = false;
  bool guest_ = false;
  bool wants_history_ = false;
  Phase phase_ = Phase::idle;
  Time receiving_since_{};
  Time owed_since_ = never;
};

}  // namespace boato
