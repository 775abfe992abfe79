// SPDX-License-Identifier: Apache-2.0
// The topics that are open at this peer, sorted by tag, and the two queues of topics that have work to do.
#pragma once

#include "overlay/core/base/peer_context.hpp"

#include <memory>
#include <vector>

namespace boato {

class TopicTable {
 public:
  explicit TopicTable(PeerContext& peer);
  ~TopicTable();
  TopicTable(const TopicTable&) = delete;
  TopicTable& operator=(const TopicTable&) = delete;

  [[nodiscard]] TopicState* find(TopicTag tag) const;
  [[nodiscard]] const std::vector<std::unique_ptr<TopicState>>& all() const { return topics_; }
  [[nodiscard]] bool full() const { return topics_.size() >= peer_.config.topics_max; }
  // Unused topics are released early from here on, so that new ones find room.
  [[nodiscard]] bool crowded() const { return 4 * topics_.size() >= 3 * peer_.config.topics_max; }
  // `ordered` is the topic whose order channel the new entry is. It is null for an application topic.
  TopicState& insert(const TopicRecord& record, TopicState* ordered);
  void erase(TopicState& topic);
  // A subscriber of the topic misses nothing from now on, and a publisher has a member to send to.
  [[nodiscard]] bool ready(TopicTag tag) const;

  // Call this after anything that may have changed the topic's deadline, frontiers or members.
  void reschedule(Time now, TopicState& topic);
  [[nodiscard]] Time next_deadline() const { return timers_.empty() ? never : timers_.front().at; }
  // Removes and returns a topic whose timer has fired, or null. The caller must reschedule it.
  [[nodiscard]] TopicState* pop_due(Time now);

  // Queues the topic's voter, if this peer is one, to run at the end of the loop iteration.
  void schedule_sequencer(TopicState& topic);
  [[nodiscard]] bool sequencers_due() const { return !due_sequencers_.empty(); }
  // Swaps the queue with an empty vector.
  void take_due_sequencers(std::vector<TopicTag>& into) { into.swap(due_sequencers_); }

  void check_invariants() const;

 private:
  struct Timer {
    Time at{};
    TopicTag topic;
    auto operator<=>(const Timer&) const = default;
  };

  PeerContext& peer_;
  std::vector<std::unique_ptr<TopicState>> topics_;
  std::vector<TopicSlot> free_slots_;
  std::uint32_t slots_ = 0;
  std::vector<Timer> timers_;  // a min-heap; an entry that differs from TopicState::queued is stale
  std::vector<TopicTag> due_sequencers_;
};

}  // namespace boato
