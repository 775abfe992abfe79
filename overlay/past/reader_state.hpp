// SPDX-License-Identifier: Apache-2.0
// The settings and the phase of one history reader. All parts of the PastReader share them.
#pragma once

#include "overlay/base/rng.hpp"
#include "overlay/effects/effects.hpp"
#include "overlay/effects/link_table.hpp"
#include "overlay/effects/self.hpp"
#include "overlay/order/outlets.hpp"
#include "overlay/past/config.hpp"
#include "overlay/wire/replica_set.hpp"

#include <algorithm>
#include <string>
#include <vector>

namespace boato {

struct ReaderContext {
  const PastConfig& config;
  const Self& self;
  const LinkTable& links;
  const wire::ReplicaSet& set;
  TopicTag tag;
  TopicId topic;
  std::vector<Delivery>* inside = nullptr;  // If it is set, it gets the events in place of the application.
  std::string where{};                      // Replicas may omit the events that this predicate rejects.
  Outlets* causal = nullptr;                // It is set in a causal topic, and learns what was delivered.
  LostUpto lost_upto{};
  Signing signing = Signing::publisher;
  bool replicas_start_late = false;  // A new or restarted replica lacks the events from before its start.
  bool has_wait_limit = false;       // `lost_upto` gives up after `node.repair_wait_max`, without any denial.
};

struct ReaderState : ReaderContext {
  static constexpr Duration next_turn = std::chrono::milliseconds{1};
  static constexpr Duration poll_interval = std::chrono::milliseconds{100};

  ReaderId id;
  PastStart start;
  Rng rng;
  bool has_begun = false;
  bool has_room = true;
  bool is_listed = false;  // A quorum of the replicas has named its streams.
  bool is_live = false;
  bool is_resumed = false;  // The owner has set the positions, so `start` does not apply.
  bool is_bounded = false;  // It reads fixed spans, and no other stream.
  Time began_at{};
  Time lost_at{};  // It has last skipped lost events at this time.
  Time due = never;

  void wake(Time at) { due = std::min(due, at); }
  [[nodiscard]] bool starts_now() const {
    return !is_resumed && (start.kind == PastKind::now || start.kind == PastKind::last);
  }
  [[nodiscard]] StreamTag tag_of(const StreamKey& key) const {
    return wire::stream_tag(*self.crypto, topic, key.publisher, key.incarnation);
  }
  // All holes of the history are as old as the reader, so their waits for the judge do not add up.
  [[nodiscard]] bool has_searched(Time now, Time since) const {
    return now - (is_live ? since : began_at) >= config.give_up_after;
  }
};

}  // namespace boato
