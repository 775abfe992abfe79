// SPDX-License-Identifier: Apache-2.0
// Collects updates (entries and accusations) for a short time, and then broadcasts or aggregates them.
//
// A broadcast costs one frame per member. If all members have updates at once, the frames grow with the
// square of their number. In a churn burst, updates therefore travel towards the first member of the ring and
// are combined at each hop (a convergecast). A member broadcasts them when it has a full frame of entries, or
// no suitable link to a member before itself. A large roster also aggregates accusations outside a burst, so
// that all members receive only three of the dozens that one failure causes.
//
// There is no election and no agreement. Members that disagree about the burst or the ring only cost frames.
// Comparisons find the updates that are lost with an aggregator, as they do for any relay.
#pragma once

#include "overlay/roster/deferred_accusations.hpp"
#include "overlay/roster/roster_context.hpp"
#include "overlay/roster/rush.hpp"
#include "overlay/roster/update_batch.hpp"

#include <cstddef>
#include <vector>

namespace boato {

class RosterDisseminator {
 public:
  RosterDisseminator(const RosterContext& ctx, const UpdateBatch& batch, const DeferredAccusations& deferred)
      : ctx_{ctx}, batch_{batch}, deferred_{deferred} {}

  // Of several queued entries of one member, only the newest is sent.
  void enqueue(Time now, RecordRef entry, Effects& fx);
  void enqueue(Time now, AccusationRef accusation, Effects& fx);
  // Queues an accusation that had no effect the first time. It bypasses the aggregators, except in a burst.
  void repeat(Time now, AccusationRef accusation, Effects& fx);
  // Sends the queued updates at once.
  void flush(Time now, Effects& fx);
  // Passes a broadcast on to this peer's children in the tree.
  void forward(const wire::RosterSpread& m, const EventRef& body, Effects& fx) const;

  // Received updates count towards a churn burst, as sent ones do.
  void count_received(Time now, std::size_t updates) { burst_.on_news(now, updates); }
  [[nodiscard]] bool in_burst(Time now) const;
  [[nodiscard]] Time burst_end() const { return burst_.until(); }

  void on_link_down(Time now, LinkId link, Effects& fx);
  void on_deadline(Time now, Effects& fx);
  [[nodiscard]] Time next_deadline() const { return flush_at_; }

  void check_invariants() const;

 private:
  // An accusation that was recently sent to an aggregator.
  struct InFlight {
    AccusationRef accusation;
    LinkId aggregator;
    Time until{};
  };

  [[nodiscard]] std::size_t queued() const { return entries_.size() + accusations_.size(); }
  void schedule_flush(Time now, Effects& fx);
  [[nodiscard]] bool should_aggregate(Time now) const;
  // Returns null if this peer is the aggregator.
  [[nodiscard]] const LinkInfo* find_aggregator() const;
  void send_to_aggregator(Time now, const LinkInfo& aggregator, Bytes body, Effects& fx);

  const RosterContext& ctx_;
  const UpdateBatch& batch_;
  const DeferredAccusations& deferred_;
  std::vector<RecordRef> entries_;
  std::vector<AccusationRef> accusations_;
  bool has_repetition_ = false;  // One of the queued accusations is sent for the second time.
  Time flush_at_ = never;
  std::vector<InFlight> in_flight_;
  Rush burst_;
};

}  // namespace boato
