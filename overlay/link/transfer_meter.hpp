// SPDX-License-Identifier: Apache-2.0
// Recognises slow transfers on one link, from samples of its byte counters.
#pragma once

#include "overlay/base/bytes.hpp"
#include "overlay/effects/link_transfer.hpp"

#include <cstddef>
#include <cstdint>

namespace boato {

// The topic of a frame, or of its beginning. 0: it names none.
[[nodiscard]] TopicTag topic_of_frame(Flow flow, Bytes frame);

class TransferMeter {
 public:
  struct Sample {
    std::uint64_t acknowledged = 0;  // The other end has confirmed so many bytes.
    std::size_t outstanding = 0;     // These are queued or in flight.
    std::uint64_t received = 0;
    bool awaits_rest = false;  // A record or a frame is incomplete.
    TopicMask queued{};
    bool is_before_next_hop = false;  // Some bytes in flight have not reached the next hop.
    bool is_beyond_next_hop = false;  // Some have, and may only wait for the peer to read them.
  };

  void on_sent(TopicTag topic) { out_.recent.add(topic); }
  // An incomplete frame is reported before each sample.
  void on_received(Time now, Flow flow, Bytes frame);
  [[nodiscard]] std::uint64_t acknowledged() const { return out_.bytes; }
  // How long outgoing bytes, beyond a trickle, have made no progress.
  [[nodiscard]] Duration stalled_for(Time now) const {
    return out_.was_busy ? now - out_.moved_at : Duration{0};
  }

  // A transfer may be under way, or a byte has stayed outstanding across two samples. `sent` counts all
  // bytes.
  [[nodiscard]] bool needs_samples(std::uint64_t sent) const;
  // Call it about every 100 ms while needs_samples(), and every second otherwise. True: the core must get
  // transfer(), which is repeated while bytes arrive or are delayed.
  [[nodiscard]] bool on_sample(Time now, const Sample& sample);
  [[nodiscard]] const LinkTransfer& transfer() const { return transfer_; }

 private:
  struct Direction {
    TopicMask recent, earlier;     // The topics of this period, and those of the one before.
    std::uint64_t period_end = 0;  // in bytes
    Time period_began{};
    std::uint64_t bytes = 0;
    Time moved_at{}, slow_until{};
    bool was_busy = false, was_fast = false;

    // A period lasts until `length` further bytes have moved.
    void review_period(Time now, std::size_t length);
    // Returns whether a slow transfer is under way.
    bool advance(Time now, Duration passed, std::uint64_t total, bool is_busy);
  };

  bool shows_end_of_pause(Time now, Duration passed, const Sample& sample);

  Direction in_, out_;
  LinkTransfer transfer_;
  std::uint64_t mark_ = 0;  // The wait of this outgoing byte is being timed.
  Time marked_at_ = never;
  bool mark_waited_for_next_hop_ = false, was_before_next_hop_ = false, was_beyond_next_hop_ = false;
  Time sampled_at_{}, report_at_{}, repairs_until_{};
};

}  // namespace boato
