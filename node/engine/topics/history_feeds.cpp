// SPDX-License-Identifier: Apache-2.0
#include "node/engine/topics/history_feeds.hpp"

#include <boato/compaction.hpp>

#include "node/engine/base/mutants.hpp"
#include "node/util/units.hpp"
#include "overlay/membership/directory.hpp"
#include "overlay/peer_core.hpp"
#include "overlay/wire/contract.hpp"

#include <algorithm>
#include <string>
#include <utility>

namespace boato {
namespace {

PastStart history_start_of(const Start& from) {
  switch (from.kind()) {
    case Start::Kind::now: break;
    case Start::Kind::beginning: return {PastKind::beginning, 0, {}};
    case Start::Kind::number:
      return {PastKind::number, from.value() + (BOATO_MUTANT(mutant::history_starts_late) ? 1 : 0), {}};
    case Start::Kind::events: return {PastKind::events, from.value(), {}};
    case Start::Kind::time: return {PastKind::time, from.value(), {}};
    case Start::Kind::last: return {PastKind::last, 0, {}};
  }
  return {};
}

// Explains an error code of PeerCore::open_reader. `record` is null if the topic is unknown.
Error history_reader_error(Errc code, const std::string& name, const TopicRecord* record) {
  if (code == Errc::too_large)
    return {code, "too many subscriptions on this peer are reading the history of " + name};
  if (record && wire::is_total(record->contract.order) && record->contract.durability == Durability::memory)
    return {code, name +
                      " is kept in memory: it has no durable cursors, and replicas of release 0.1.0 must be "
                      "upgraded before they serve its history"};
  return {code, name +
                    " cannot provide the requested history: history and durable subscriptions need "
                    "durability disk; in a uniform topic or a topic with order total, a durable subscription "
                    "cannot start at the last value of each key; a uniform topic has no sequence numbers"};
}

// A durable subscription ignores a start time, because its cursor may be older.
std::unique_ptr<CompactedHistory> compacted_history(Feed& feed, const FeedTopic& topic) {
  const SubscribeOptions& options = feed.subscription().options();
  const bool timed = options.from.kind() == Start::Kind::time && options.durable.empty();
  const auto events = [&feed, topic](SharedBatch* batch, std::uint32_t index, std::uint32_t count) {
    feed.deliver(topic, batch, index, count);
  };
  const auto notice = [&feed, topic](Item item) {
    const auto* gap = std::get_if<Gap>(&item);
    if (gap && gap->reason == Gap::Reason::not_for_you) return static_cast<void>(feed.pass_over(*gap));
    if (!gap) feed.end_past(topic);
    feed.tell(std::move(item));
  };
  const WallTime start{Duration{timed ? static_cast<Duration::rep>(options.from.value()) : 0}};
  return std::make_unique<CompactedHistory>(feed.subscription().pattern(), start, !options.durable.empty(),
                                            CompactedHistory::Output{events, notice});
}

Error fenced_error(const std::string& cursor) {
  return {Errc::fenced, "another subscriber has taken over the durable subscription " + cursor};
}

}  // namespace

PastStart HistoryFeeds::start_of(const Feed& feed, Start from) const {
  const SubscribeOptions& options = feed.subscription().options();
  PastStart start = history_start_of(from);
  start.minority = options.from_minority;
  const TopicRecord* record = core_.directory().find(feed.topic);
  // The replicas know no times of the events in a checkpoint.
  if (record && is_compacted(record->contract) && start.kind == PastKind::time)
    start = {PastKind::beginning, 0, {}, start.minority};
  if (!options.durable.empty() || !record || !wire::is_decided(record->contract)) return start;
  // If replicas commit the events, only a reader of all committed events can find the newest one per key.
  if (start.kind == PastKind::last) start.kind = PastKind::beginning;
  if (start.kind == PastKind::now) start.kind = PastKind::events;  // the last 0 events
  return start;
}

Result<void> HistoryFeeds::check_seek(Time now, const SubscriptionState* subscription, Start to) {
  const Feed* feed = subscriptions_.find_feed(subscription);
  if (!feed) return Error{Errc::closed, "the subscription is cancelled"};
  if (feed->wildcard() || feed->optimistic())
    return Error{Errc::not_allowed, "a live pattern subscription or an optimistic one cannot seek"};
  const std::string& name = subscription->pattern();
  const auto topic = feed->opened ? core_.topic(feed->topic) : std::nullopt;
  if (!topic || !topic->ready)
    return Error{Errc::would_block, "the subscription to " + name + " is not ready"};
  if (subscription->durable() && !core_.access().allows(now, core_.self().id, Right::administer, topic->name))
    return Error{Errc::not_allowed, "moving a durable cursor needs a grant to administer " + topic->name};
  if (auto stored = check_cursor_stored(subscription); !stored) return stored;
  // A trial reader has no cursor, and no reader without one starts now in a total order.
  PastStart start = start_of(*feed, to);
  if (start.kind == PastKind::now) start.kind = PastKind::events;
  const auto trial = core_.open_reader(now, feed->topic, start);
  if (!trial) return history_reader_error(trial.error(), name, core_.directory().find(feed->topic));
  core_.close_reader(now, feed->topic, *trial);
  if (!subscription->durable()) return {};
  if (feed->reader == ReaderId{})
    return history_reader_error(Errc::not_allowed, name, core_.directory().find(feed->topic));
  if (topic->replicas_reachable == topic->replicas.size()) return {};
  return Error{Errc::no_quorum,
               "a durable subscription can seek only while all replicas of " + name + " are reachable"};
}

Result<void> HistoryFeeds::seek(Time now, const SubscriptionState* subscription, Start to) {
  Feed* feed = subscriptions_.find_feed(subscription);
  const Route* route = feed && feed->opened ? subscriptions_.find_route(feed->topic) : nullptr;
  if (!route) return Error{Errc::closed, "the subscription is cancelled, or its topic was removed"};
  close_reader(now, *feed);
  feed->restart(to);
  return open_reader(now, *route, *feed);
}

Result<void> HistoryFeeds::check_cursor_stored(const SubscriptionState* subscription) const {
  const Feed* feed = subscriptions_.find_feed(subscription);
  if (!feed) return Error{Errc::closed, "the subscription is cancelled"};
  if (feed->fenced) return fenced_error(subscription->options().durable);
  if (core_.reader_ready(feed->topic, feed->reader)) return {};
  return Error{Errc::would_block, "too few replicas confirmed in time that they stored the cursor"};
}

Result<void> HistoryFeeds::open_reader(Time now, const Route& route, Feed& feed) {
  const SubscribeOptions& options = feed.subscription().options();
  const std::string& name = feed.subscription().pattern();
  const PastStart start = start_of(feed, options.from);
  const TopicRecord* record = core_.directory().find(route.tag);
  const auto filter = subscriptions_.domain_filter(route, feed);
  // The carrier stores the cursors of a whole domain. The prefix separates equally named cursors of different
  // topics.
  const std::string cursor =
      filter && !options.durable.empty() ? name + ": " + options.durable : options.durable;
  std::string where = filter ? filter->text() : options.where;
  if (reads_every_event(feed, subscriptions_.contract_of(route.tag))) where.clear();
  // The reader trusts that the announced filter includes its own.
  subscriptions_.flush_interests(now);
  const auto reader = core_.open_reader(now, route.tag, start, cursor, std::move(where));
  if (!reader) return history_reader_error(reader.error(), name, record);
  feed.reader = *reader;
  feed.compacted = record && is_compacted(record->contract)
                       ? compacted_history(feed, {route.tag, record->contract.order,
                                                  record->contract.durability == Durability::disk})
                       : nullptr;
  dispatcher_.busy_readers().insert(&feed);
  feed.subscription().keep_all();
  return {};
}

void HistoryFeeds::close_reader(Time now, Feed& feed) {
  dispatcher_.busy_readers().erase(&feed);
  if (feed.reader == ReaderId{}) return;
  report_progress(now, feed);
  core_.close_reader(now, feed.topic, std::exchange(feed.reader, {}));
}

void HistoryFeeds::save_cursor(Time now, const SubscriptionState* subscription, Duration within, bool forget,
                               std::shared_ptr<Answer<Result<void>>> answer) {
  Feed* feed = subscription ? subscriptions_.find_feed(subscription) : nullptr;
  if (!feed) return answer->give(Error{Errc::closed, "the subscription is cancelled"});
  report_progress(now, *feed);
  const std::uint64_t number = core_.save(now, feed->topic, feed->reader, forget);
  saves_.push_back({feed->reader, number, now + bounded(within), forget, std::move(answer)});
}

void HistoryFeeds::on_cursor_saved(const Route& route, const TopicNotice& notice) {
  std::erase_if(saves_, [&](const PendingSave& save) {
    if (save.reader != notice.reader || save.number > notice.number) return false;
    if (notice.text.empty() || !save.forget)
      save.answer->give({});
    else
      save.answer->give(Error{Errc::no_such, "no replica of " + *route.name +
                                                 " has a durable subscription with that name: run 'boato "
                                                 "topic info' on a replica to list the names"});
    return true;
  });
}

void HistoryFeeds::on_reader_change(const Route& route, const TopicNotice& notice) {
  const auto subscriber = std::ranges::find_if(route.subscribers, [&](const auto& s) {
    return s.feed->reader == notice.reader && notice.reader != ReaderId{};
  });
  if (subscriber == route.subscribers.end()) return;
  Status status;
  status.topic = *route.name;
  if (notice.kind == TopicNotice::Kind::live) {
    status.kind = Status::Kind::live;
    if (subscriber->feed->compacted) {
      subscriber->feed->compacted->on_status(std::move(status));
      return dispatcher_.mark_for_wake(*subscriber->feed);
    }
    subscriber->feed->end_past(subscriber->reads(route.tag));
  } else if (notice.kind == TopicNotice::Kind::reader_limit) {
    status.kind = Status::Kind::topic_refused;
    status.detail = notice.text;
  } else {
    status.kind = Status::Kind::fenced;
    status.peer = notice.peer;
    status.detail = fenced_error(notice.text).detail;
    subscriber->feed->fenced = true;
    std::erase_if(saves_, [&](const PendingSave& save) {
      if (save.reader != notice.reader) return false;
      save.answer->give(Error{Errc::fenced, status.detail});
      return true;
    });
  }
  dispatcher_.notify(*subscriber->feed, std::move(status));
}

bool HistoryFeeds::process_pending(Time now) {
  const bool has_readers = !dispatcher_.busy_readers().empty();
  std::erase_if(dispatcher_.busy_readers(), [&](Feed* feed) {
    if (feed->reader == ReaderId{}) return true;
    report_progress(now, *feed);
    update_backpressure(now, *feed);
    return !feed->held_up && feed->subscription().is_at_rest();
  });
  std::erase_if(saves_, [&](const PendingSave& save) {
    if (save.deadline > now) return false;
    const char* detail = save.forget
                             ? "not every replica confirmed in time that it deleted the cursor: an offline "
                               "replica would restore the cursor, so try again when all replicas are online"
                             : "too few replicas confirmed in time that they stored the cursor";
    save.answer->give(Error{Errc::timeout, detail});
    return true;
  });
  return has_readers;
}

void HistoryFeeds::fail_all(const Error& error) {
  for (const PendingSave& save : saves_) save.answer->give(error);
}

void HistoryFeeds::report_progress(Time now, Feed& feed) {
  if (feed.reader == ReaderId{} || !feed.subscription().durable()) return;
  if (const auto consumed = feed.subscription().taken(); !consumed.empty())
    core_.take(now, feed.topic, feed.reader, consumed);
}

void HistoryFeeds::update_backpressure(Time now, Feed& feed) {
  SubscriptionState& subscription = feed.subscription();
  if (subscription.begin_refill() != feed.held_up) return;
  feed.held_up = !feed.held_up;
  // A lagging subscription wakes the loop when its queue has drained. begin_refill() re-arms that signal.
  subscription.set_lagging(feed.held_up);
  core_.set_room(now, feed.topic, feed.reader, !feed.held_up);
}

}  // namespace boato
