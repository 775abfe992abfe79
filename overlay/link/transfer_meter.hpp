// SPDX-License-Identifier: Apache-2.0
// Recognises slow transfers on one link, from samples of its byte counters.
#pragma once

#include "overlay/base/bytes.hpp"
#include "overlay/effects/link_transfer.hpp"

#include <cstddef>
#include <cstdint>

namespace boato {

// The topic of a data frame, or of its beginning. 0: it names none.
[[nodiscard]] TopicTag topic_of_frame(Bytes frame);

class TransferMeter {
 public:
  struct Sample {
    std::uint64_t acknowledged = 0;  // The other host has confirmed so many bytes.
    std::size_t outstanding = 0;     // These are queued or in flight.
    std::uint64_t received = 0;
    bool awaits_rest = false;  // A record or a frame is incomplete.
  };

  // Data frames. An incomplete one is reported before each sample.
  void on_sent(TopicTag topic, std::size_t bytes) { out_.vote(topic, bytes); }
  void on_received(Time now, Flow flow, TopicTag topic, std::size_t bytes);
  [[nodiscard]] std::uint64_t acknowledged() const { return out_.bytes; }

  // Call it about every 100 ms. True: the core must get transfer(), which is repeated while bytes arrive.
  [[nodiscard]] bool on_sample(Time now, const Sample& sample);
  [[nodiscard]] const LinkTransfer& transfer() const { return transfer_; }

 private:
  struct Direction {
    TopicTag topic{};
    std::size_t lead = 0;  // The topic has so many bytes more than all others.
    std::uint64_t bytes = 0;
    Time moved_at{}, slow_until{};
    bool was_busy = false, was_fast = false;

    void vote(TopicTag voted, std::size_t weight);
    // Returns whether a slow transfer is under way.
    bool advance(Time now, Duration passed, std::uint64_t total, bool is_busy);
  };

  Direction in_, out_;
  LinkTransfer transfer_;
  std::uint64_t mark_ = 0;  // The wait of this outgoing byte is being timed.
  Time marked_at_ = never;
  Time sampled_at_{}, report_at_{}, repairs_until_{};
};

}  // namespace boato
