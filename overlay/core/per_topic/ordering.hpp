// SPDX-License-Identifier: Apache-2.0
// The additional state of a topic whose voters commit its events (wire::is_decided).
// The committed sequence numbers travel on the order channel. The channel is a topic of its own, except that
// it shares the roster of the topic that it orders.
#pragma once

#include "overlay/core/per_topic/announced_runs.hpp"
#include "overlay/core/per_topic/condition_scan.hpp"
#include "overlay/core/per_topic/early_runs.hpp"
#include "overlay/core/per_topic/generation_report.hpp"
#include "overlay/core/per_topic/log_rebuilder.hpp"
#include "overlay/core/per_topic/number_polls.hpp"
#include "overlay/core/per_topic/owned.hpp"
#include "overlay/stream/stream_key.hpp"

#include <algorithm>
#include <optional>
#include <utility>
#include <vector>

namespace boato {

class OrderVoter;
class TopicState;

class Ordering {
 public:
  explicit Ordering(TopicState& order_channel);
  ~Ordering();
  Ordering(const Ordering&) = delete;
  Ordering& operator=(const Ordering&) = delete;

  [[nodiscard]] TopicState& channel() { return channel_; }
  [[nodiscard]] const TopicState& channel() const { return channel_; }

  // Null unless this peer is a voter.
  [[nodiscard]] OrderVoter* voter() { return voter_ ? &*voter_ : nullptr; }
  [[nodiscard]] const OrderVoter* voter() const { return voter_ ? &*voter_ : nullptr; }
  // Replaces an existing voter.
  template <class... Args>
  OrderVoter& start_voter(Args&&... args) {
    return voter_.emplace(std::forward<Args>(args)...);
  }
  void stop_voter();

  // The voter runs once at the end of a loop iteration. False: it is already queued.
  bool queue_voter() { return !std::exchange(voter_queued_, true); }
  void dequeue_voter() { voter_queued_ = false; }

  // A voter that has lost its state does not know the current sequence number. Subscribers wait for it.
  void await_position(Time until) { position_deadline_ = until; }
  // It is `never` unless the position is awaited.
  [[nodiscard]] Time position_deadline() const { return position_deadline_; }
  // False: the position was not awaited.
  bool end_position_wait() { return std::exchange(position_deadline_, never) != never; }

  // The highest floor that a replica has reported.
  [[nodiscard]] const LogFloor& reported_floor() const { return reported_floor_; }
  void raise_floor(const LogFloor& floor) { reported_floor_ = std::max(reported_floor_, floor); }

  [[nodiscard]] Time next_deadline() const;

  AnnouncedRuns announced;
  EarlyRuns early;
  ConditionScan scan;
  std::optional<LogRebuilder> rebuilder;
  bool journal_is_lost = false;     // The store had a damaged voter journal, or was rescued without one.
  bool announced_old_runs = false;  // The voter has repeated runs, and not the newest one since.
  GenerationReport report;
  std::uint64_t reported_log = 0;        // The voter has named this generation to the linked members.
  std::vector<StreamKey> moved_streams;  // report_left_behind() has already checked these for a gap.
  NumberPoll poll;
  std::map<LinkId, WaitingPoll> waiting_polls;

 private:
  TopicState& channel_;
  Owned<OrderVoter> voter_;
  Time position_deadline_ = never;
  LogFloor reported_floor_;
  bool voter_queued_ = false;
};

}  // namespace boato
