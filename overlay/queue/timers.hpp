// SPDX-License-Identifier: Apache-2.0
// The clocks of a keeper: leases, delays, times to live and `once` keys. A timer that runs out only yields a
// Timeout for the log. A lease may last longer than asked, never shorter.
#pragma once

#include "overlay/queue/state.hpp"

#include <deque>

namespace boato::queue {

class Timers {
 public:
  explicit Timers(Duration once_for) : once_for_{once_for} {}

  // Starts all timers of the state. Delays and times to live go on by the wall clock.
  void restart(Time now, std::uint64_t wall_us, const State& state);
  // Gives every lease its whole time again.
  void restart_leases(Time now, const State& state);
  void on_changes(Time now, const State& state, const Changes& changes);
  // Removes timers that ran out by `time`, and returns those that still matter.
  [[nodiscard]] Due take_due(Time time, const State& state);
  [[nodiscard]] Time next_deadline() const;

 private:
  // The leases or `once` keys up to `last` run out then. All have the same duration, so a FIFO suffices.
  struct Wave {
    Time at;
    std::uint64_t last = 0;
  };
  struct Timer {
    Time at;
    Timeout timeout;
    // The earliest is on top. Messages that expire together keep their order.
    bool operator<(const Timer& other) const {
      return at != other.at ? at > other.at : timeout.subject > other.timeout.subject;
    }
  };

  static void add_wave(std::deque<Wave>& waves, Time at, Duration precision, std::uint64_t last);
  void push(Time at, const Timeout& timeout);
  void add_extension(Time at, LeaseId id);
  void expire_lease(Time time, LeaseId id, const State& state, Due& due);
  [[nodiscard]] static bool matters(const Timeout& timeout, const State& state);
  void prune(const State& state);

  const Duration once_for_;
  std::deque<Wave> leases_, once_keys_;
  LeaseId leases_over_upto_ = 0;  // their first period has run out
  std::map<LeaseId, Time> extended_until_;
  std::vector<Timer> heap_;
  std::size_t prune_at_ = 0;
};

}  // namespace boato::queue
