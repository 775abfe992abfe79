// SPDX-License-Identifier: Apache-2.0
// The events that a lagging subscription has not received yet. It holds their IDs, in delivery order.
#pragma once

#include <boato/event.hpp>

#include "overlay/stream/range_set.hpp"
#include "overlay/stream/stream_key.hpp"

#include <deque>
#include <memory>
#include <optional>
#include <string>
#include <vector>

namespace boato {

// A topic as one subscription reads it.
struct FeedTopic {
  TopicTag tag;
  Order order = Order::fifo;
  bool on_disk = false;
};

// Consecutive events of one stream.
struct MissedEvents {
  FeedTopic topic;
  std::shared_ptr<const std::string> name;  // of the topic
  StreamKey stream;
  SeqRange range;
  std::uint64_t number = 0;  // of the first event in a total order; 0: there is none
  // The core has already reported them as a gap, which waits for the earlier events.
  std::optional<Gap::Reason> gap_reason{};

  [[nodiscard]] Gap as_gap(Gap::Reason reason) const;
};

class Backlog {
 public:
  // Returns the events for which there is no room.
  [[nodiscard]] std::vector<MissedEvents> add(const MissedEvents& events);
  [[nodiscard]] bool empty() const { return runs_.empty(); }
  [[nodiscard]] bool has(TopicTag topic) const;
  // Both functions require that the backlog is not empty.
  [[nodiscard]] MissedEvents front() const {
    return runs_.front().part(runs_.front().missed.ranges().front());
  }
  void drop_front(Seq upto);
  // Removes and returns the events of a topic.
  [[nodiscard]] std::vector<MissedEvents> take(TopicTag topic);

 private:
  // A run takes about 150 bytes. An order that spans streams needs one for each change of the stream, and any
  // order needs two for a gap.
  static constexpr std::size_t runs_max = 16'384;

  struct Run {
    MissedEvents first;
    RangeSet missed;

    [[nodiscard]] MissedEvents part(SeqRange range) const;
    void append_to(std::vector<MissedEvents>& list) const;
  };

  std::deque<Run> runs_;
};

}  // namespace boato
