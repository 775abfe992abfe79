// SPDX-License-Identifier: Apache-2.0
// LocalTopics connects the core to the application's topics and subscriptions. It owns the classes below and
// routes each call to them. A class calls only classes that are listed before it. Loop thread only.
//
//   HandleTable        the handles of topics that are open for publishing
//   SubscriptionTable  the feeds, and which feeds receive which topic
//   PublishPump        moves batches from outboxes into the core
//   Dispatcher         delivers events, gaps and statuses to feeds
//   StartWatch         keeps older events from the subscriptions that start now
//   HistoryFeeds       history readers and durable cursors
//   PrefixMover        moves handles and feeds to a new prefix topic
//   LastValueFeeds     the last values of unreliable topics
//   TopicOpener        opens and reopens topics in the core
//   AuditPublisher     publishes refusals in the audit topic
//   MemberWaiter       waits until a topic has enough subscribers
#pragma once

#include "node/engine/topics/audit_publisher.hpp"
#include "node/engine/topics/cursor_survey.hpp"
#include "node/engine/topics/dispatcher.hpp"
#include "node/engine/topics/handle_table.hpp"
#include "node/engine/topics/history_feeds.hpp"
#include "node/engine/topics/member_waiter.hpp"
#include "node/engine/topics/publish_pump.hpp"
#include "node/engine/topics/replay_readers.hpp"
#include "node/engine/topics/start_watch.hpp"
#include "node/engine/topics/subscription_table.hpp"
#include "node/engine/topics/topic_opener.hpp"

#include <algorithm>
#include <memory>
#include <optional>
#include <utility>

namespace boato {

class LocalTopics {
 public:
  LocalTopics(PeerCommon& common, PeerCore& core, HostLog& log, DropTable& drops);
  LocalTopics(const LocalTopics&) = delete;
  LocalTopics& operator=(const LocalTopics&) = delete;

  // --- Requests of the application
  void open(Time now, std::shared_ptr<TopicRequest> request, std::shared_ptr<PeerCommon> peer) {
    opener_.open_for_publishing(now, std::move(request), std::move(peer));
  }
  void wait_members(Time now, std::shared_ptr<MembersRequest> request) {
    member_waiter_.add(now, std::move(request));
  }
  // The application has asked for the subscription at `called_at`.
  Result<void> subscribe(Time now, const std::shared_ptr<SubscriptionState>& subscription,
                         std::optional<EventFilter> filter, Time called_at = never);
  void unsubscribe(Time now, const SubscriptionState* subscription);
  // Ends the subscriptions that this peer's grant no longer covers.
  void end_forbidden(Time now);
  void follow_grants(Time now) { handles_.follow_grants(now); }
  // Wakes a subscription that the application has resumed.
  void schedule(const SubscriptionState* subscription);
  // Lets a lagging subscription catch up after its queue has drained.
  void refill(const SubscriptionState* subscription);
  // See HistoryFeeds for these three.
  Result<void> check_seek(Time now, const SubscriptionState* subscription, Start to) {
    return history_.check_seek(now, subscription, to);
  }
  Result<void> seek(Time now, const SubscriptionState* subscription, Start to);
  [[nodiscard]] Result<void> check_cursor_stored(const SubscriptionState* subscription) const {
    return history_.check_cursor_stored(subscription);
  }
  // See HistoryFeeds::save_cursor.
  void save(Time now, const SubscriptionState* subscription, Duration within, bool forget,
            std::shared_ptr<Answer<Result<void>>> answer) {
    history_.save_cursor(now, subscription, within, forget, std::move(answer));
  }

  [[nodiscard]] CursorSurvey& cursors() { return cursors_; }

  // --- Effects of the core
  void on_delivery(const Delivery& delivery) { dispatcher_.on_delivery(delivery); }
  void on_gap(const GapNotice& notice) { dispatcher_.on_gap(notice); }
  void on_acknowledged(const TakenNotice& notice) { pump_.on_acknowledged(notice); }
  void on_ordered(const OrderedNotice& notice) { pump_.on_ordered(notice); }
  void on_notice(Time now, const TopicNotice& notice);
  // False: the message is not for this class, or is malformed.
  bool on_direct(Time now, const DirectMessage& message) {
    if (message.service == wire::Service::cursors) return cursors_.on_message(now, message);
    if (message.service == wire::Service::starts) return starts_.on_message(now, message);
    if (message.service == wire::Service::pacing) return pacer_.on_message(now, message);
    if (message.service != wire::Service::last_values) return false;
    pump_.sign_previewed(now);
    return last_values_.on_message(message);
  }

  // --- Steps of a loop iteration, in order
  // Opens topics and answers requests that have become due. Returns true if the core may have new effects.
  bool process_pending(Time now);
  // See PublishPump::pump.
  bool publish(Time now) { return pump_.pump(now); }
  [[nodiscard]] Time next_deadline() const {
    return std::min(pump_.next_deadline(), starts_.next_deadline());
  }
  // Wakes the subscriptions that have received items.
  void wake() { dispatcher_.wake(); }
  // A publisher or a subscription still waits for its topic.
  [[nodiscard]] bool is_opening() const { return opener_.has_pending(); }

  // --- Shutdown
  void close_outboxes() { handles_.close_outboxes(); }
  // The number of accepted events that are still in an outbox or that no other member has acknowledged.
  [[nodiscard]] std::uint64_t unsent_events() const {
    return handles_.queued_events() + handles_.unacknowledged_events();
  }
  // Fails all pending requests, and closes all handles and subscriptions. Only the destructor may follow.
  void close();

  [[nodiscard]] const SubscriptionTable& subscriptions() const { return subscriptions_; }

 private:
  void log_conflict(Time now, const SubscriptionTable::Route& route, const TopicNotice& notice);
  void on_quorum_change(Time now, const SubscriptionTable::Route& route, const TopicNotice& notice);

  PeerCommon& common_;
  PeerCore& core_;
  HostLog& log_;
  DropTable& drops_;
  HandleTable handles_;
  SubscriptionTable subscriptions_;
  Pacer pacer_;
  CursorSurvey cursors_{core_};
  PublishPump pump_;
  Dispatcher dispatcher_;
  StartWatch starts_{common_, core_, subscriptions_, dispatcher_};
  HistoryFeeds history_;
  ReplayReaders replays_;
  PrefixMover prefixes_;
  LastValueFeeds last_values_;
  TopicOpener opener_;
  AuditPublisher audit_;
  MemberWaiter member_waiter_;
};

}  // namespace boato
