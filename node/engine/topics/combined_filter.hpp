// SPDX-License-Identifier: Apache-2.0
// Reports the filters of one topic's subscribers to the core, as one predicate or as a summary.
//
// A summary costs a pass over all filters, and every publisher must fetch it. New filters are therefore
// announced beside the last summary while they fit into the roster entry. Removed ones leave it after a
// delay.
#pragma once

#include "node/engine/topics/subscriber.hpp"
#include "overlay/interest/filter_summary.hpp"

#include <optional>
#include <span>
#include <string>

namespace boato {

class PeerCore;

class CombinedFilter {
 public:
  // Call report() after each of these three, unless the first returns false.
  [[nodiscard]] bool on_added(const TopicSubscriber& subscriber, const Contract& contract);
  void on_removed();
  void reset() { *this = {}; }

  void report(Time now, PeerCore& core, TopicTag topic, std::span<const TopicSubscriber> subscribers);
  // When report() must be called again.
  [[nodiscard]] Time next_deadline() const { return rebuild_at_; }

  // Publishers may send events that no filter matches, also those that they send to this peer alone.
  [[nodiscard]] bool is_inexact() const { return summary_ || !obstacle_.empty(); }
  // Why the filters are not routed. It is empty if they are, or if a subscription has none.
  [[nodiscard]] const std::string& obstacle() const { return obstacle_; }

 private:
  void rebuild(Time now, PeerCore& core, TopicTag topic, std::span<const TopicSubscriber> subscribers);

  std::optional<FilterSummary> summary_;
  std::string added_;  // The disjunction of the filters that the summary lacks.
  std::string obstacle_;
  Time rebuild_at_ = never;
  bool takes_all_ = false;  // Another subscriber cannot widen the filter.
  bool has_removed_ = false;
};

// Whether the feed's history reader needs the events that its filter rejects: for their causes, or to find
// the last value of each key.
[[nodiscard]] bool reads_every_event(const Feed& feed, const Contract& contract);

}  // namespace boato
