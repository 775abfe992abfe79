// SPDX-License-Identifier: Apache-2.0
// Keeps events that are older than a subscription away from it, in one topic. Loop thread only.
//
// The core starts a stream wherever the first member that it reaches says, and at the first event if it
// reaches none. The gate judges the first events of each stream. One that is plainly new opens the rest
// of its stream. Any other waits here until there is evidence, and is then dropped or passed.
//
// Invariants: the gate passes the items of a stream in their order, and of all streams if the topic orders
// them. It drops an event only if the event is proven older than the call, or if it requests a gap.
#pragma once

#include "node/engine/delivery/backlog.hpp"
#include "node/engine/delivery/start_evidence.hpp"
#include "overlay/core/delivery/past_positions.hpp"
#include "overlay/effects/effects.hpp"
#include "overlay/effects/self.hpp"
#include "overlay/stream/stream_key.hpp"

#include <chrono>
#include <deque>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <variant>

namespace boato {

class ClockPort;
struct TopicRecord;

// A publisher that is cut off keeps its events beyond the retention, but no cache does so for a day.
inline constexpr Duration cached_age_max = std::chrono::hours{25};

class StartGate {
 public:
  // Live output of the core, as far as it is for one subscription.
  struct Held {
    std::variant<Delivery, GapNotice> item;
    FeedTopic from;
    std::uint32_t index = 0, count = 0;  // of a delivery: the part of its batch
    Time held_at = never;
  };

  StartGate(const Self& self, const TopicRecord& record, Time called_at, std::uint64_t called_us);

  // The topic has another contract, so the evidence must be gathered again.
  void reset(const TopicRecord& record);
  // The voters have begun another log. Held items of the last one would follow the status that says so.
  void on_renumbered();
  // Returns how many of the events are dropped from the front. The caller delivers the others.
  [[nodiscard]] std::uint32_t admit(const ClockPort& clock, const Held& events, std::uint64_t time_us);
  // Returns the part of the gap that the caller reports.
  [[nodiscard]] std::optional<GapNotice> admit(Time now, const GapNotice& gap, const FeedTopic& from);
  // The core has begun late, so what it has skipped may be newer than the call.
  // `order` is the one that the subscription has asked for.
  void on_late_start(DeliveryStart skipped, std::optional<Order> order);
  // A total order skips the early events of a stream only if their numbers precede its first delivery. While
  // that is open, the caller reports the core's progress with on_next_number().
  [[nodiscard]] bool follows_numbers() const { return next_number_ > 0 && !skipped_.empty(); }
  void on_next_number(std::uint64_t number) { next_number_ = number; }

  [[nodiscard]] bool needs_evidence() const {
    return !held_.empty() || !skipped_.empty() || skipped_number_ > 0;
  }
  [[nodiscard]] bool has_evidence() const { return evidence_ != nullptr; }
  void set_evidence(std::shared_ptr<StartEvidence> evidence);
  // The held items, if the evidence has grown. The caller passes them through admit() again.
  [[nodiscard]] std::deque<Held> take_judgeable();
  // True: events from the time between the call and the start may be missing. It is true again only if an
  // event of unknown age is dropped later.
  [[nodiscard]] bool take_gap(Time now);
  // When take_gap() has a further gap. never: none is owed.
  [[nodiscard]] Time next_gap_at() const { return next_gap_at_; }
  [[nodiscard]] bool needs_service() const { return needs_evidence() || next_gap_at_ != never; }
  // True once: items have waited long enough to tell the application.
  [[nodiscard]] bool take_long_wait(Time now);
  [[nodiscard]] bool holds_items() const { return !held_.empty(); }

  // Between the two times, repair could find every old event. The gate opens for good after
  // a while of that. Without replicas, it also waits until no cache can have an event from before the call.
  void review(Time now, Time repairable_since, Time repairable_until);
  [[nodiscard]] bool is_open() const { return is_open_; }

 private:
  // Since then, the events of a stream have seemed about so old when they arrived.
  struct Pace {
    Time since;
    Duration age;
  };

  // The events from `first` on are new. In the order `none`, earlier ones can still arrive.
  struct Opening {
    Seq first;
    bool was_active = true;  // since the last pruning
  };

  // Null: the events must wait.
  [[nodiscard]] std::optional<StartEvidence::Bounds> judge(const ClockPort& clock, const Held& events,
                                                           std::uint64_t time_us);
  [[nodiscard]] bool has_slow_clock(const StreamKey& stream, Time arrived, Duration age);
  [[nodiscard]] bool is_behind_held(const StreamKey& stream) const;
  [[nodiscard]] StreamTag tag_of(const StreamKey& stream) const;
  [[nodiscard]] std::optional<StartEvidence::Bounds> bounds_of(const StreamKey& stream);
  void hold(Time now, const StreamKey& stream, Held item);
  void drop_oldest();
  void note_arrival(const StreamKey& stream, SeqRange events);
  void drop_held();
  void judge_skipped();
  [[nodiscard]] bool passes(const StreamKey& stream, Seq first);
  void prune_streams();

  const Self& self_;
  const Time called_at_;
  const std::uint64_t called_us_;  // by the wall clock
  TopicId topic_;
  bool is_reliable_ = true, has_replicas_ = false, orders_streams_ = false, is_open_ = false;
  std::map<StreamKey, Opening> opened_;
  std::map<StreamKey, SeqRange> first_runs_;  // The first consecutive events that each stream has brought.
  std::set<StreamKey> waiting_, asked_about_;
  std::map<StreamKey, Pace> paces_;
  std::deque<Held> held_;
  std::size_t held_bytes_ = 0;
  Time held_since_ = never, calm_since_ = never, gap_told_at_ = never, next_gap_at_ = never;
  std::map<StreamTag, Seq> skipped_;  // The subscription gets none of these events, whatever their age.
  std::uint64_t skipped_number_ = 0;  // The same for a total order.
  std::uint64_t first_number_ = 0;    // that has passed, in a total order
  std::uint64_t next_number_ = 0;     // of the core, after a late start in a total order
  std::shared_ptr<StartEvidence> evidence_;
  std::uint64_t judged_revision_ = 0;
  bool owes_gap_ = false, has_told_wait_ = false, has_overflowed_ = false;
};

// The start of a subscription from now. A feed has one until all of its gates are open.
struct SubscriptionStart {
  Time called_at{};
  std::uint64_t called_us = 0;  // by the wall clock
  bool knew_topics = false;     // The peer was in touch when the subscription began.
  // A topic with replicas, or one without, may be older than the call although the peer learns of it now.
  bool gates_replicated = true, gates_others = true;
  std::map<TopicTag, StartGate> gates{};

  [[nodiscard]] WallTime called_on() const {
    return WallTime{Duration{static_cast<Duration::rep>(called_us)}};
  }
};

}  // namespace boato
