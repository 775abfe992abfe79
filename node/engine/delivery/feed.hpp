// SPDX-License-Identifier: Apache-2.0
// The loop thread's side of one subscription. While its queue has room, what the core delivers goes straight
// in; when it is full, the numbers are kept instead of the events, and the feed catches up from the core's
// event cache when the queue has drained. What has left the cache by then is read from the log of a disk
// topic (LogReplay), and else becomes a stated gap. What the
// subscription's predicate does not take is counted and let go before it takes room; while the feed lags this
// is found out when it catches up, so a gap `overflow` may have numbers that were not for the subscription.
#pragma once

#include "node/engine/base/drop_table.hpp"
#include "node/engine/delivery/compacted_history.hpp"
#include "node/engine/delivery/event_filter.hpp"
#include "node/engine/delivery/foresight.hpp"
#include "node/engine/delivery/last_value_gate.hpp"
#include "node/engine/delivery/log_replay.hpp"
#include "node/engine/delivery/newest.hpp"
#include "node/engine/delivery/shared_batch.hpp"
#include "node/engine/delivery/start_gate.hpp"
#include "node/engine/delivery/subscription_state.hpp"
#include "overlay/base/text.hpp"
#include "overlay/effects/effects.hpp"
#include "overlay/stream/stream_key.hpp"

#include <atomic>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

namespace boato {

class Feed {
 public:
  // An order of feeds that does not depend on their addresses, so that a simulated run can be repeated.
  struct Older {
    using is_transparent = void;
    bool operator()(const Feed* a, const Feed* b) const { return a->serial_ < b->serial_; }
  };

  Feed(std::shared_ptr<SubscriptionState> subscription, bool wildcard, DropTable& drops,
       std::optional<EventFilter> filter = {})
      : subscription_{std::move(subscription)},
        wildcard_{wildcard},
        drops_{drops},
        filter_{std::move(filter)} {
    if (subscription_->options().optimistic) foresight_.emplace(*subscription_, drops);
  }

  [[nodiscard]] SubscriptionState& subscription() const { return *subscription_; }
  [[nodiscard]] const std::shared_ptr<SubscriptionState>& shared() const { return subscription_; }
  [[nodiscard]] bool wildcard() const { return wildcard_; }
  [[nodiscard]] const Predicate* predicate() const {  // null: everything
    return filter_ ? &filter_->predicate() : nullptr;
  }

  [[nodiscard]] bool reads_history() const { return reader != ReaderId{} && !past_over_; }

  // The order that was asked for; none: that of the topic.
  [[nodiscard]] std::optional<Order> order() const {
    if (foresight_) return Order::fifo;  // beside that of the topic
    return subscription_->order();
  }
  [[nodiscard]] bool optimistic() const { return foresight_.has_value(); }

  void deliver(const FeedTopic& from, SharedBatch* batch, std::uint32_t index, std::uint32_t count);
  // Of a total order: hands out the newest event of each key, if nothing else of the past was asked for.
  void end_past(const FeedTopic& from);
  // Discards everything that the subscription has not handed out, because it continues elsewhere.
  void restart(Start from);
  // All that the turn has brought is delivered.
  void end_turn() {
    if (foresight_) foresight_->show(!lags());
  }
  // A state of the one topic that was asked for bears its name, also where that of its domain carries it.
  void tell(Item item) {
    if (auto* status = std::get_if<Status>(&item); status && !wildcard_)
      status->topic = subscription_->pattern();
    subscription_->tell(std::move(item));
  }
  // These were not sent here at all, as nobody here wants them. True: the subscription takes note of that.
  bool pass_over(const Gap& gap) {
    if (!subscription_->shows_filtered()) return false;
    if (!subscription_->pass_over(gap, drops_)) tell(gap);
    return true;
  }

  // A gap of the core's live delivery. True: the feed asks the log for these events instead.
  bool recover(const FeedTopic& from, const std::shared_ptr<const std::string>& name, const Gap& gap);

  // Another gap of the core. While the feed lags, the gap waits behind the events that precede it.
  void tell_in_order(const FeedTopic& from, const std::shared_ptr<const std::string>& name, const Gap& gap);

  // What the feed reads from the logs. ReplayReaders provides the readers.
  [[nodiscard]] std::map<TopicTag, LogReplay>& replays() { return replays_; }
  [[nodiscard]] bool replays_with(TopicTag tag, ReaderId id) const {
    const auto replay = replays_.find(tag);
    return replay != replays_.end() && replay->second.reader() == id;
  }
  // The output of such a reader.
  void deliver_replayed(TopicTag tag, SharedBatch* batch, std::uint32_t index, std::uint32_t count);
  void tell_replayed(TopicTag tag, Gap gap);
  // What the replay still lacks becomes gaps.
  void abandon_replay(TopicTag tag);

  [[nodiscard]] bool lags() const { return !backlog_.empty() || !replays_.empty(); }
  // The first batch with numbers of the range, lent with one reference; null if none is held any more.
  using Find = std::function<SharedBatch*(TopicTag topic, const StreamKey& stream, SeqRange range)>;
  // Catches up as far as the queue takes it. True if anything was put in.
  bool refill(const Find& find);

  // A reader of its own in the core, if the subscription begins in the past: nothing else is for it.
  ReaderId reader{};
  bool held_up = false;  // its reader waits for room
  bool fenced = false;   // another subscriber has taken over its cursor
  LastValueGate last_value_gate;
  std::unique_ptr<SubscriptionStart> start;  // null: all live events are for it
  std::unique_ptr<CompactedHistory>
      compacted;  // if the reader's topic is compacted, its output goes here first

  std::uint64_t called_us = 0;  // When the application asked for the subscription, by the wall clock.
  bool touched = false;         // something was put in this turn: wake it
  bool received = false;        // events have arrived, perhaps before `ready`
  bool opened = false;          // an exact name: the core has it open
  bool opened_blind = false;    // The peer was out of touch then, and may have created a name that exists.
  TopicTag topic{};             // then: the one that carries its events,
  TopicTag named{};             // and the one it asked for
  TopicTag shadowed{};  // an implicit topic of that name under a prefix topic, which it receives as well
  [[nodiscard]] bool wants(SharedBatch& batch, std::uint32_t index) { return takes(batch, index); }

 private:
  void take(const FeedTopic& from, SharedBatch* batch, std::uint32_t index, std::uint32_t count);
  void foresee(SharedBatch* batch, std::uint32_t index, std::uint32_t count);
  // Hands over what is for this peer and the predicate takes; how many events it has dealt with before the
  // queue was full.
  std::uint32_t offer(SharedBatch* batch, std::uint32_t index, std::uint32_t count);
  bool takes(SharedBatch& batch, std::uint32_t index) {
    const bool ours = !batch.aimed || !batch.elsewhere[index] || subscription_->options().also_for_others;
    return ours && !(batch.is_restored(index) && is_plain()) &&
           (takes_all_of(batch) || takes_topic(batch, index)) && (!filter_ || filter_->takes(batch, index));
  }
  bool takes_every_event(const SharedBatch& batch) {
    return !filter_ && !batch.aimed && batch.restored.empty() && takes_all_of(batch);
  }
  [[nodiscard]] bool is_plain() const {
    return subscription_->options().from.kind() == Start::Kind::now &&
           subscription_->options().durable.empty();
  }
  // Which topic each event is of, if others of its domain travel with it.
  [[nodiscard]] bool takes_topic(const SharedBatch& batch, std::uint32_t index) const {
    return !batch.is_former(index) && pattern_takes(subscription_->pattern(), batch.topic_of(index));
  }
  // Who subscribes to the topic that names the domain gets all of it.
  bool takes_all_of(const SharedBatch& batch) {
    if (batch.topic != looked_at_) {
      looked_at_ = batch.topic;
      whole_ = !wildcard_ && subscription_->pattern() == *batch.topic;
      unnamed_ = pattern_takes(subscription_->pattern(), *batch.topic);
    }
    return whole_ || (unnamed_ && !batch.named);
  }
  bool skip(SharedBatch& batch, std::uint32_t index, std::uint32_t count);
  void begin_lag(const MissedEvents& events);
  void end_lag(const std::string& name);
  void miss(const MissedEvents& events);
  void lose(const MissedEvents& events);
  // Moves the topic's part of the backlog into its replay, behind `oldest`.
  LogReplay& begin_replay(const MissedEvents& like, const std::vector<MissedEvents>& oldest = {});
  void end_replay_if_done(TopicTag tag, const std::string& name);

  inline static std::atomic<std::uint64_t> last_serial_{0};
  const std::uint64_t serial_ = ++last_serial_;
  std::shared_ptr<SubscriptionState> subscription_;
  const bool wildcard_;
  DropTable& drops_;
  std::optional<EventFilter> filter_;             // none: everything
  std::shared_ptr<const std::string> looked_at_;  // the topic of the last batch; with what came of it:
  bool whole_ = false, unnamed_ = false;
  std::optional<Foresight> foresight_;  // optimistic
  Newest newest_;
  bool past_over_ = false;  // what comes is new
  Backlog backlog_;         // except the topics that have a replay
  std::map<TopicTag, LogReplay> replays_;
};

}  // namespace boato
