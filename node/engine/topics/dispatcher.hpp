// SPDX-License-Identifier: Apache-2.0
// Dispatcher delivers events, gaps and statuses to feeds. It wakes each affected subscription once per loop
// iteration. Loop thread only.
#pragma once

#include "node/engine/topics/subscription_table.hpp"

#include <cstdint>
#include <memory>
#include <set>
#include <utility>
#include <vector>

namespace boato {

class Dispatcher {
 public:
  using Route = SubscriptionTable::Route;

  Dispatcher(PeerCommon& common, PeerCore& core, SubscriptionTable& subscriptions)
      : common_{common}, core_{core}, subscriptions_{subscriptions} {}

  // --- Output of the core
  void on_delivery(const Delivery& delivery);
  void on_gap(const GapNotice& notice);
  // Handles the notices `lagging`, `renumbered` and `moved`. Before its first
  // `ready`, a feed receives only the last two, and only if it already has events.
  void on_topic_change(const Route& route, const TopicNotice& notice);
  // Handles the notice `absent`.
  void on_absence(const TopicNotice& notice);
  // Handles the notices `member_joined` and `member_left`.
  void on_member_change(const Route& route, const PeerId& peer);
  // Call it when a subscriber of the route gets `ready`. Membership events start from the roster of that
  // moment.
  void watch_members(const Route& route);
  // A pattern matched a topic that does not provide the requested order. Notifies each such feed once.
  void on_order_mismatch(const TopicNotice& notice);

  // A pattern matched a topic that cannot be opened. Notifies the feeds of that pattern.
  void refuse_for_patterns(const std::string& name, const Error& error);

  // --- Statuses
  void notify(Feed& feed, Item item);
  void tell_unknown_gap(Feed& feed, const std::string& topic, WallTime from, std::string_view cause);
  // Notifies all subscribers of the route except the provisional ones.
  void notify_all(const Route& route, Status::Kind kind, const std::string& detail);
  // Sends `ready` to the waiting feeds whose topics are ready.
  void notify_ready();

  // The feeds whose start gates have begun to wait for evidence. StartWatch takes them.
  [[nodiscard]] std::set<Feed*, Feed::Older>& gated() { return gated_; }
  // Passes on what the gate can judge by now.
  void release(const Route& route, Feed& feed, StartGate& gate);

  // Refills the queue of a lagging feed from the core's event cache.
  void refill(Feed& feed);
  // The feeds that read from a log, as of the last wake().
  [[nodiscard]] const std::vector<Feed*>& replaying() const { return replaying_; }
  // Includes the feed in the next wake().
  void mark_for_wake(Feed& feed);
  void wake();
  // The feeds with a reader that have got items. HistoryFeeds removes those that are at rest.
  [[nodiscard]] std::set<Feed*, Feed::Older>& busy_readers() { return busy_readers_; }
  // Drops all references to a feed that is about to be destroyed.
  void forget(const Feed& feed);
  void forget(TopicTag topic);
  // Sends `closed` to all subscriptions and closes them.
  void close();

  // Wraps a batch for the application and marks the events that must not be delivered. The caller owns one
  // reference.
  SharedBatch* share_batch(const EventRef& bytes, const Route& route, std::uint8_t hops);
  // Null: the feed needs no gate in this topic.
  StartGate* find_or_add_gate(Feed& feed, TopicTag tag) const;

 private:
  SharedBatch* share_delivery(const Delivery& delivery, const Route& route);
  // Null: the feed takes all live events of the topic.
  [[nodiscard]] StartGate* gate_of(Feed& feed, TopicTag tag) const;
  void deliver_live(const Route& route, Feed& feed, const StartGate::Held& events, SharedBatch* batch);
  void pass_gap(const Route& route, Feed& feed, const FeedTopic& from, const GapNotice& notice,
                bool is_provisional);
  void follow_gate(const Route& route, Feed& feed, StartGate& gate);
  void note_start(const Route& route, Feed& feed);
  void note_replays(Feed& feed);
  [[nodiscard]] std::size_t wanted_bytes(SharedBatch& batch, const Delivery& delivery) const;
  void report_refused(const Route& route, SharedBatch& batch, const Delivery& delivery);
  void mark_deleted_topics(SharedBatch& batch) const;

  PeerCommon& common_;
  PeerCore& core_;
  SubscriptionTable& subscriptions_;
  std::vector<SubscriberIndex::Match> matches_;  // of the current delivery
  std::vector<Feed*> to_wake_;
  std::vector<Feed*> replaying_;
  std::set<Feed*, Feed::Older> busy_readers_, gated_;
  std::vector<std::shared_ptr<SubscriptionState>> to_schedule_;  // scratch buffer of wake()
  std::vector<std::pair<const Feed*, TopicTag>> reported_mismatches_;
};

}  // namespace boato
