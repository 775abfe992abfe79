// SPDX-License-Identifier: Apache-2.0
// What the application has received of one topic. DeliveryPipeline derives its notices from this.
#pragma once

#include "overlay/base/seq_range.hpp"
#include "overlay/base/stream_index.hpp"

#include <cstdint>
#include <utility>
#include <vector>

namespace boato {

class DeliveryProgress {
 public:
  [[nodiscard]] std::uint64_t events() const { return events_; }
  void count(std::uint64_t delivered) { events_ += delivered; }

  // Records whether the topic has a subscriber, and returns the previous value.
  bool set_subscribed(bool subscribed) {
    if (!subscribed) lowest_.clear();
    return std::exchange(subscribed_, subscribed);
  }

  // A stream's index is reused, so its tag is needed too.
  void note_received(StreamIndex index, StreamTag stream, Seq event, bool is_repair) {
    if (lowest_.size() <= index.raw()) lowest_.resize(index.raw() + std::size_t{1});
    if (!has_received_below(index, stream, event)) lowest_[index.raw()] = {stream, event, is_repair};
  }
  [[nodiscard]] bool has_received_below(StreamIndex index, StreamTag stream, Seq event) const {
    return index.raw() < lowest_.size() && lowest_[index.raw()].stream == stream &&
           lowest_[index.raw()].event < event;
  }
  // The lowest received event of the stream if it may have come by repair, and otherwise 0.
  [[nodiscard]] Seq lowest_repaired(StreamIndex index, StreamTag stream) const {
    const Received lowest = index.raw() < lowest_.size() ? lowest_[index.raw()] : Received{};
    return lowest.stream == stream && lowest.is_repair ? lowest.event : Seq{};
  }

  [[nodiscard]] bool ready_sent() const { return ready_sent_; }
  // `configuration` numbers the replica set at that time.
  void note_ready_sent(Time now, std::uint64_t configuration) {
    ready_sent_ = true;
    ready_at_ = now;
    ready_in_ = configuration;
  }
  [[nodiscard]] Time ready_at() const { return ready_at_; }
  [[nodiscard]] std::uint64_t ready_in() const { return ready_in_; }
  // The `ready` notice is sent again as soon as the topic is ready.
  void repeat_ready() { ready_sent_ = false; }

  // True if repair waits for an unreachable peer, and did not at the last call.
  [[nodiscard]] bool begins_to_wait(bool waits) { return !std::exchange(waits_, waits) && waits; }

 private:
  struct Received {
    StreamTag stream;
    Seq event;
    bool is_repair = false;
  };

  bool waits_ = false;
  Time ready_at_{};
  std::uint64_t events_ = 0, ready_in_ = 0;
  std::vector<Received> lowest_;  // the lowest event of each stream since the subscription
  bool subscribed_ = false;
  bool ready_sent_ = false;
};

}  // namespace boato
