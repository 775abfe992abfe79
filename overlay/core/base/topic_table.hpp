// SPDX-License-Identifier: Apache-2.0
// The topics that are open at this peer, sorted by tag, with their timers and the queue of voters to run.
//
// Any change of a topic may move its deadline. The table therefore marks each topic to which it gives mutable
// access, and reschedule() computes the deadlines of the marked topics. No other class schedules a topic.
#pragma once

#include "overlay/core/base/peer_context.hpp"
#include "overlay/core/per_topic/owned.hpp"

#include <list>
#include <vector>

namespace boato {

class OrderVoter;

class TopicTable {
 public:
  explicit TopicTable(PeerContext& peer);
  ~TopicTable();
  TopicTable(const TopicTable&) = delete;
  TopicTable& operator=(const TopicTable&) = delete;

  [[nodiscard]] const TopicState* find(TopicTag tag) const;
  [[nodiscard]] const std::vector<Owned<TopicState>>& all() const { return topics_; }
  [[nodiscard]] std::size_t count() const { return edited_.size(); }  // without order channels
  [[nodiscard]] bool full() const { return count() >= peer_.config.topics_max; }
  // Unused topics are released early from here on, so that new ones find room.
  [[nodiscard]] bool crowded() const { return 4 * count() >= 3 * peer_.config.topics_max; }
  // A subscriber of the topic misses nothing from now on, and a publisher has a member to send to.
  [[nodiscard]] bool ready(TopicTag tag) const;

  // Mutable access lasts until the next reschedule(). It covers both a topic and its order channel.
  [[nodiscard]] TopicState* edit(TopicTag tag);
  TopicState& edit(const TopicState& topic);
  // `ordered` is the topic whose order channel the new entry is. It is null for an application topic.
  TopicState& insert(Time now, const TopicRecord& record, TopicState* ordered);
  void erase(TopicState& topic);

  // Returns the topics that were edited since `seen`, without their order channels, and advances `seen`.
  // Periodic work uses it, so that an idle topic costs nothing. `seen` starts at 0.
  [[nodiscard]] std::vector<const TopicState*> edited_since(std::uint64_t& seen) const;

  // How many entries were ever erased. edited_since() does not report them.
  [[nodiscard]] std::uint64_t erased() const { return erased_; }

  // Schedules the timers of the marked topics, and notifies anti-entropy of their changes.
  void reschedule(Time now) {
    if (!marked_.empty()) reschedule_marked(now);
  }
  [[nodiscard]] Time next_deadline() const { return timers_.empty() ? never : timers_.front().at; }
  // Reschedules, and then returns a topic whose timer has fired, or null. A timer may fire early.
  [[nodiscard]] TopicState* pop_due(Time now);

  // Queues the topic's voter, if this peer is one, to run at the end of the loop iteration.
  void schedule_sequencer(const TopicState& topic);
  // Queues the topic's voter and returns it, or null. The topic is marked only when the voter runs. Until
  // then the voter reports that it is due at once, which would cause a needless timer for each message.
  [[nodiscard]] OrderVoter* edit_voter(const TopicState& topic);
  [[nodiscard]] bool sequencers_due() const { return !due_sequencers_.empty(); }
  // Swaps the queue with an empty vector.
  void take_due_sequencers(std::vector<TopicTag>& into) { into.swap(due_sequencers_); }

  // Whether a frontier or the roster has changed since an anti-entropy round last covered the topic.
  [[nodiscard]] bool changed_since_round(const TopicState& topic) const;
  void note_round(const TopicState& topic);

  // Call it only between steps.
  void check_invariants() const;

 private:
  struct Timer {
    Time at{};
    TopicTag topic;
    auto operator<=>(const Timer&) const = default;
  };
  struct Edit {
    const TopicState* topic = nullptr;
    std::uint64_t number = 0;
  };
  struct Schedule {
    TopicState* topic = nullptr;          // null if the slot is free
    Time timer = never;                   // it is not postponed when the topic's deadline moves later
    std::uint64_t notified_activity = 0;  // TopicState::activity() when anti-entropy was last notified
    std::uint64_t round_activity = 0;     // the same when a round last covered the topic
    std::list<Edit>::iterator edit{};     // unless it is an order channel
    bool marked = false;
  };

  [[nodiscard]] Schedule& schedule_of(const TopicState& topic);
  [[nodiscard]] const Schedule& schedule_of(const TopicState& topic) const;
  void reschedule_marked(Time now);
  void update(Time now, Schedule& schedule);

  PeerContext& peer_;
  std::vector<Owned<TopicState>> topics_;
  std::vector<TopicTag> tags_;       // of topics_, so that a search reads no topic
  std::vector<Schedule> schedules_;  // by slot
  std::vector<TopicSlot> free_slots_;
  std::vector<TopicSlot> marked_;  // an order channel is marked through its topic
  std::vector<Timer> timers_;      // a min-heap; an entry that differs from Schedule::timer is stale
  std::vector<TopicTag> due_sequencers_;
  std::list<Edit> edited_;  // the newest edit first
  std::uint64_t edits_ = 0, erased_ = 0;
};

}  // namespace boato
