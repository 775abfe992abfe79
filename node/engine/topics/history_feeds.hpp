// SPDX-License-Identifier: Apache-2.0
// HistoryFeeds serves the subscriptions that start in a topic's history. Each of them has its own reader in
// the core. The reader pauses while the subscription's queue is half full, so the queue never drops an event.
// HistoryFeeds also passes the progress of durable subscriptions to their cursors. Loop thread only.
#pragma once

#include "node/engine/base/answer.hpp"
#include "node/engine/topics/dispatcher.hpp"

#include <cstdint>
#include <memory>
#include <vector>

namespace boato {

class HistoryFeeds {
 public:
  using Route = SubscriptionTable::Route;

  HistoryFeeds(PeerCore& core, SubscriptionTable& subscriptions, Dispatcher& dispatcher)
      : core_{core}, subscriptions_{subscriptions}, dispatcher_{dispatcher} {}

  Result<void> open_reader(Time now, const Route& route, Feed& feed);
  // Call this before the feed is destroyed, even if it has no reader.
  void close_reader(Time now, Feed& feed);

  // Whether seek() would succeed. would_block: the topic or the cursor is not ready yet.
  Result<void> check_seek(Time now, const SubscriptionState* subscription, Start to);
  // Gives the subscription a new reader. A durable one must have deleted its cursor before.
  Result<void> seek(Time now, const SubscriptionState* subscription, Start to);
  // would_block until a quorum has the position of a durable subscription.
  [[nodiscard]] Result<void> check_cursor_stored(const SubscriptionState* subscription) const;

  // Saves the cursor of a durable subscription, and answers when a quorum has stored it. With `forget`,
  // deletes the cursor instead, and answers when all replicas have deleted it.
  void save_cursor(Time now, const SubscriptionState* subscription, Duration within, bool forget,
                   std::shared_ptr<Answer<Result<void>>> answer);

  // Handles the notice `saved`.
  void on_cursor_saved(const Route& route, const TopicNotice& notice);
  // Handles the notices `live` and `fenced`.
  void on_reader_change(const Route& route, const TopicNotice& notice);

  // Reports progress and backpressure to the readers, and fails overdue saves. Returns true if the core may
  // have new effects.
  bool process_pending(Time now);
  // Fails all pending saves.
  void fail_all(const Error& error);

 private:
  struct PendingSave {
    ReaderId reader;
    std::uint64_t number = 0;  // returned by PeerCore::save
    Time deadline{};
    bool forget = false;
    std::shared_ptr<Answer<Result<void>>> answer;
  };

  [[nodiscard]] PastStart start_of(const Feed& feed, Start from) const;
  void report_progress(Time now, Feed& feed);
  void update_backpressure(Time now, Feed& feed);

  PeerCore& core_;
  SubscriptionTable& subscriptions_;
  Dispatcher& dispatcher_;
  std::vector<PendingSave> saves_;
};

}  // namespace boato
