// SPDX-License-Identifier: Apache-2.0
// Tracks whether a flush is due, and how long the voter has waited without progress. A voter that waits for
// nothing has no deadline and sends nothing.
#pragma once

#include "overlay/base/rng.hpp"
#include "overlay/sequencer/config.hpp"

#include <algorithm>
#include <cstdint>

namespace boato::sequencer {

class VoterTimer {
 public:
  VoterTimer(const SequencerConfig& config, Rng& rng) : config_{config}, rng_{rng} {}

  void request_flush() { flush_due_ = true; }
  void on_flush() { flush_due_ = false; }
  [[nodiscard]] bool is_flush_due() const { return flush_due_; }

  // The log has advanced, or the voter depends on another peer than before. The next flush starts a new wait.
  void on_progress() {
    waiting_since_ = never;
    ++progress_count_;
  }
  // Two equal values mean that there was no progress between them.
  [[nodiscard]] std::uint64_t progress_count() const { return progress_count_; }

  void start_waiting(Time now) {
    waiting_since_ = now;
    interval_ = config_.again_after;
    retry_at_ = now + interval_;
  }
  void stop_waiting() { waiting_since_ = retry_at_ = never; }
  [[nodiscard]] bool is_waiting() const { return waiting_since_ != never; }
  [[nodiscard]] Time waiting_since() const { return waiting_since_; }
  [[nodiscard]] bool has_waited(Time now, Duration time) const {
    return is_waiting() && now - waiting_since_ >= time;
  }

  [[nodiscard]] Time retry_at() const { return retry_at_; }
  void set_retry(Time at) { retry_at_ = at; }
  // Each retry can be postponed once.
  [[nodiscard]] bool can_postpone(Time now) const { return retry_at_ <= now && retry_at_ != postponed_to_; }
  void postpone(Time until) { retry_at_ = postponed_to_ = until; }
  // Schedules the next retry and doubles the interval.
  void back_off(Time now) {
    retry_at_ = now + rng_.jitter(interval_);
    interval_ = std::min(2 * interval_, config_.again_max);
  }
  // The delay is random, so that candidates that have split the vote do not collide again.
  void on_election_timeout(Time now) {
    const Duration delay = config_.stagger * static_cast<Duration::rep>(1 + rng_.below(4));
    retry_at_ = now + rng_.jitter(std::max(delay, interval_));
  }

 private:
  const SequencerConfig& config_;
  Rng& rng_;

  bool flush_due_ = true;
  std::uint64_t progress_count_ = 0;
  Time waiting_since_ = never;
  Time retry_at_ = never, postponed_to_ = never;
  Duration interval_{};
};

}  // namespace boato::sequencer
