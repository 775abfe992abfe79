// SPDX-License-Identifier: Apache-2.0
// Collects what this peer knows about one event and its subscribers. It states facts only: the asker turns
// them into verdicts. Loop thread only.
#pragma once

#include "node/engine/topics/subscription_table.hpp"
#include "node/host/inspect/name_cache.hpp"
#include "node/host/inspect/trace_report.hpp"

namespace boato {

class EventTracer {
 public:
  EventTracer(const PeerCommon& common, PeerCore& core, const SubscriptionTable& subscriptions,
              const NameCache& names)
      : common_{common}, core_{core}, subscriptions_{subscriptions}, names_{names} {}

  // An asker that may not read the topic learns nothing about the event's content or the filters.
  [[nodiscard]] report::Trace answer(Time now, const report::TraceQuestion& question, bool may_read);
  // Describes an event that was read from the replicas.
  [[nodiscard]] report::HeldEvent describe(const Event& event, const report::TraceQuestion& question);

 private:
  // The event in a lent batch.
  struct Held {
    SharedBatch* batch = nullptr;
    std::uint32_t index = 0;
  };

  [[nodiscard]] report::HeldEvent describe(const Held& held, const report::TraceQuestion& question,
                                           bool may_read);
  void add_subscriptions(const report::TraceQuestion& question, const Held& held, bool may_read,
                         report::Trace& trace) const;
  [[nodiscard]] report::Obstacle obstacle_of(const Feed& feed, TopicTag topic) const;
  void add_subscribers(Time now, const report::TraceQuestion& question, TopicTag topic,
                       report::Trace& trace) const;
  void add_cursors(const report::TraceQuestion& question, TopicTag topic, report::Trace& trace) const;

  const PeerCommon& common_;
  PeerCore& core_;
  const SubscriptionTable& subscriptions_;
  const NameCache& names_;
};

}  // namespace boato
