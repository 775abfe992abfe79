// SPDX-License-Identifier: Apache-2.0
// The frames of one flow class that wait at a link. Each topic keeps its order, and topics take turns by
// record.
//
// A frame that spans records occupies a lane until it ends, so the receiver assembles few frames at once. The
// last lane carries only whole frames, so a small frame never waits for a lane.
#pragma once

#include "overlay/base/topic_mask.hpp"
#include "overlay/link/link_load.hpp"
#include "overlay/link/send_queue.hpp"

#include <map>
#include <vector>

namespace boato {

class FairQueue {
 public:
  static constexpr std::size_t lanes = 4;
  struct Record {
    std::size_t bytes = 0, lane = 0;
    std::uint64_t frames = 0;  // So many frames end in it.
  };

  [[nodiscard]] bool empty() const { return turns_.empty(); }
  [[nodiscard]] std::size_t bytes() const { return bytes_; }
  [[nodiscard]] TopicMask topics() const;
  // A topic with a small share of a full queue may exceed the budget, so that a flood does not shut it out.
  [[nodiscard]] bool has_room(TopicTag topic, std::size_t frame_bytes, std::size_t budget) const;
  [[nodiscard]] std::uint32_t oldest_stamp(TopicTag topic) const;

  void push(TopicTag topic, Bytes envelope, EventRef body, std::uint32_t stamp);
  // Drops the oldest unsent frame of the topic with most bytes. False if there is none.
  bool drop_oldest();

  // These two require a frame.
  [[nodiscard]] bool first_fits(std::size_t room) const {
    return turns_.front()->second.queue.first_fits(room);
  }
  Record take(std::span<std::byte> room, std::size_t record_max, LinkLoad* load = nullptr);

  void trim();

 private:
  struct Backlog {
    SendQueue queue;
    std::size_t lane = 0;  // of the frame that is partly sent
  };
  using Backlogs = std::map<TopicTag, Backlog>;

  [[nodiscard]] std::size_t next_lane(std::size_t room);
  void release(Backlogs::iterator at);

  Backlogs backlogs_;
  Ring<Backlogs::iterator> turns_;
  std::vector<Backlogs::node_type> spares_;  // A warm queue allocates nothing.
  std::size_t bytes_ = 0;
  unsigned busy_lanes_ = 0;  // one bit each
};

}  // namespace boato
