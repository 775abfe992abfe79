// SPDX-License-Identifier: Apache-2.0
// Tends the start gates of the subscriptions from now: it gets the evidence that a gate waits for, releases
// the held items, tells the application of a long wait or a gap, and removes gates that are no longer needed.
// Loop thread only.
#pragma once

#include "node/engine/topics/dispatcher.hpp"
#include "node/engine/topics/start_survey.hpp"

#include <set>

namespace boato {

class StartWatch {
 public:
  StartWatch(PeerCommon& common, PeerCore& core, SubscriptionTable& subscriptions, Dispatcher& dispatcher)
      : common_{common}, core_{core}, subscriptions_{subscriptions}, dispatcher_{dispatcher} {}

  // Call it before the feed can get an item. The application has asked for it at `called_at`.
  void watch(Feed& feed, Time called_at);
  void forget(Feed& feed);
  // The topic has another contract.
  void on_topic_moved(const SubscriptionTable::Route& route);
  // Call it before the route is removed.
  void on_topic_closed(const SubscriptionTable::Route& route);
  bool on_message(Time now, const DirectMessage& message) { return survey_.on_message(now, message); }

  static void on_renumbered(const SubscriptionTable::Route& route);

  // Returns true if the core may have new effects.
  bool process_pending(Time now);
  [[nodiscard]] Time next_deadline() const;

 private:
  // True: a gate of the feed still waits for evidence, or owes a gap.
  bool serve(Time now, Feed& feed);
  void serve_gate(Time now, Feed& feed, TopicTag tag, StartGate& gate);
  // Reports the items that a gate still holds when it goes.
  void abandon(Feed& feed, const StartGate& gate);
  void review_contact(Time now);
  // True: the feed needs no gate any more.
  bool review(Time now, Feed& feed);
  [[nodiscard]] bool can_repair(TopicTag tag) const;

  PeerCommon& common_;
  PeerCore& core_;
  SubscriptionTable& subscriptions_;
  Dispatcher& dispatcher_;
  StartSurvey survey_{core_, *common_.clock};
  std::set<Feed*, Feed::Older> watched_, waiting_;
  Time review_at_{};
  LinkId parent_;
  Time parent_since_{};
  Time in_touch_since_ = never, in_touch_until_{};  // as of the last review
};

}  // namespace boato
