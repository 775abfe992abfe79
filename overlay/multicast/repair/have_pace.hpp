// SPDX-License-Identifier: Apache-2.0
// Decides when a topic's frontiers are told to its mesh neighbours.
//
// While a stream flows, its next event shows a hole sooner than any HAVE. A calm topic therefore tells a
// frontier when its stream has paused, and only to a few neighbours, as in Trickle (RFC 6206). The other
// neighbours, and the streams that still flow, are left for a late round. After a repair the topic hurries
// for a while, and tells every change to every neighbour at once.
#pragma once

#include "overlay/base/rng.hpp"
#include "overlay/multicast/base/config.hpp"

#include <algorithm>

namespace boato {

class HavePace {
 public:
  HavePace(const MulticastConfig& config, Rng rng) : config_{config}, rng_{rng} { draw(); }

  void on_change(Time now) { soon(now + (hurries(now) ? config_.have_after : pause_)); }
  // Events come by other ways than the tree, or a neighbour has gone.
  void on_trouble(Time now) {
    hurry_until_ = now + config_.have_hurry;
    if (flush_at_ != never) soon(now + config_.have_after);
    if (late_at_ != never) late_at_ = std::min(late_at_, now + config_.have_after);
  }
  void soon(Time at) { flush_at_ = std::min(flush_at_, at); }
  // A neighbour or a stream was left for later.
  void put_off(Time now) {
    if (late_at_ == never) late_at_ = now + rng_.jitter(config_.have_late);
  }
  // A round has left out a stream that had not paused since this change.
  void await_pause(Time now, Time changed_at) {
    soon(std::max(changed_at + pause_, now + config_.have_pause / 4));
    put_off(now);
  }
  void postpone(Time now) {
    if (due(now)) flush_at_ = now + pause_;
    if (late_due(now)) late_at_ = now + pause_;
  }

  [[nodiscard]] bool has_paused(Time now, Time changed_at) const {
    return now - changed_at >= config_.have_pause;
  }
  [[nodiscard]] bool hurries(Time now) const { return now < hurry_until_; }
  [[nodiscard]] bool due(Time now) const { return flush_at_ <= now; }
  [[nodiscard]] bool late_due(Time now) const { return late_at_ <= now; }
  [[nodiscard]] Time next_deadline() const { return std::min(flush_at_, late_at_); }
  void flushed() {
    flush_at_ = never;
    draw();
  }
  void flushed_late() { late_at_ = never; }

 private:
  void draw() {
    const auto spread = static_cast<std::uint64_t>(config_.have_pause_spread.count());
    pause_ = config_.have_pause + Duration{static_cast<Duration::rep>(rng_.below(spread + 1))};
  }

  const MulticastConfig& config_;
  Rng rng_;
  Duration pause_{};  // of this round: neighbours that wait differently say everything once, not twice
  Time flush_at_ = never, late_at_ = never, hurry_until_{};
};

}  // namespace boato
