// SPDX-License-Identifier: Apache-2.0
// Feeds a keeper with the events of its queue's binding. Every keeper subscribes to the topics in memory.
// Only the leader reads the topics on disk, through durable subscriptions. A queue in memory
// moves their cursors only past settled messages, so it reads the others again after it has lost its state.
// Loop thread only.
#pragma once

#include "node/engine/topics/local_topics.hpp"
#include "overlay/queue/keeper.hpp"

namespace boato {

// The name of a queue's durable subscriptions. A queue that is created again has another one.
[[nodiscard]] std::string binding_cursor(TopicTag queue);

// What a binding subscribes to durably. That is the pattern itself if one disk topic carries all of its
// names.
[[nodiscard]] std::vector<std::string> disk_sources(const PeerCore& core, std::string_view pattern);
// The same for the queue in this topic, with the partitions that its pattern has got since it was bound.
[[nodiscard]] std::vector<std::string> disk_sources(const PeerCore& core, std::string_view pattern,
                                                    std::string_view queue);

// How a queue recognises an event that its binding has already put.
[[nodiscard]] queue::Origin binding_origin(const Event& event);

class Binding {
 public:
  // `wake` makes the keeper run, and then this binding.
  Binding(PeerCore& core, LocalTopics& topics, QueueOptions options, TopicTag queue,
          std::function<void()> wake)
      : core_{core},
        topics_{topics},
        options_{std::move(options)},
        queue_{queue},
        cursor_{binding_cursor(queue)},
        wake_{std::move(wake)} {}

  void run(Time now, queue::Keeper& keeper);
  // Call it before the binding is destroyed, unless the topics go too.
  void stop(Time now);
  // A topic or a grant has changed.
  void review_sources();

 private:
  // The last of some consecutive events of one stream.
  struct Uncommitted {
    EventId event;
    std::uint64_t count = 0;     // in the intake
    std::uint64_t position = 0;  // the queue's log had the event at this number; 0: not yet
  };
  struct Source {
    std::shared_ptr<SubscriptionState> subscription;
    bool ready = false, broken = false;
    std::map<std::uint64_t, std::uint64_t> last_seq;  // by origin, since the last gap
    std::deque<Uncommitted> in_intake, in_queue;
  };
  struct TopicFacts {
    std::string name;
    bool on_disk = false, ordered = false;
  };

  [[nodiscard]] std::optional<Source> subscribe(Time now, const std::string& pattern, const Start& from,
                                                bool durable);
  [[nodiscard]] bool creator_may_read(std::string_view pattern) const;
  void follow_partitions(Time now, std::span<const std::string> names);
  [[nodiscard]] bool awaits_restore() const;
  void update_sources(Time now, const queue::Keeper& keeper);
  [[nodiscard]] Start start_in(const std::string& source, bool bound) const;
  void commit(Source& source, queue::Keeper& keeper) const;
  void drain(Source& source, queue::Keeper& keeper);
  void feed(Source& source, const Event& event, queue::Keeper& keeper);
  [[nodiscard]] const TopicFacts& facts_of(const Event& event);
  [[nodiscard]] bool ready() const;
  [[nodiscard]] bool has_source_in_memory() const;
  void report(Time now, queue::Keeper& keeper);

  PeerCore& core_;
  LocalTopics& topics_;
  const QueueOptions options_;
  const TopicTag queue_;
  const std::string cursor_;
  const std::function<void()> wake_;
  std::optional<Source> live_;
  std::map<std::string, Source> stored_;
  std::map<std::string, Source> partitions_;  // in memory
  bool has_followed_ = false;                 // Further partitions are younger than this object.
  TopicFacts facts_;                          // of the last event's topic
  Time update_at_{}, report_at_{};
  Time unbound_since_ = never;
  bool reads_disk_ = false;
  bool is_complete_ = false;  // it has all its sources
  bool must_report_ = false;
  std::uint64_t state_origin_ = 0;  // it changes when the queue may have lost messages
  std::uint64_t missed_ = 0;        // not reported yet
};

}  // namespace boato
