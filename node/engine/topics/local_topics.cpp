// SPDX-License-Identifier: Apache-2.0
#include "node/engine/topics/local_topics.hpp"

#include "node/engine/topics/topic_errors.hpp"
#include "overlay/base/text.hpp"
#include "overlay/peer_core.hpp"
#include "overlay/queue/settings.hpp"

namespace boato {

LocalTopics::LocalTopics(PeerCommon& common, PeerCore& core, HostLog& log, DropTable& drops)
    : common_{common},
      core_{core},
      log_{log},
      drops_{drops},
      handles_{common, core},
      subscriptions_{core, handles_},
      pacer_{core, [this](TopicTag tag) { return subscriptions_.lags(tag); }},
      pump_{common, core, log, drops, handles_, pacer_},
      dispatcher_{common, core, subscriptions_},
      history_{core, subscriptions_, dispatcher_},
      replays_{core, subscriptions_, dispatcher_},
      prefixes_{core, handles_, subscriptions_},
      last_values_{common, core, subscriptions_, dispatcher_},
      opener_{core, handles_, subscriptions_, dispatcher_, history_, prefixes_, last_values_},
      audit_{common, core, opener_},
      member_waiter_{common.id, core} {
  core.set_lag_test([this](TopicTag tag) { return subscriptions_.lags(tag); });
}

Result<void> LocalTopics::subscribe(Time now, const std::shared_ptr<SubscriptionState>& subscription,
                                    std::optional<EventFilter> filter, Time called_at) {
  pump_.sign_previewed(now);
  const std::string& pattern = subscription->pattern();
  if (subscriptions_.feeds().size() >= common_.subscriptions_max)
    return Error{Errc::too_large, "this peer has reached its limit of " +
                                      std::to_string(common_.subscriptions_max) +
                                      " subscriptions (limits.subscriptions_max)"};
  // A pattern that reads history lies within one prefix topic, and is opened like a name.
  const bool wildcard = has_wildcard(pattern) && !subscription->reads_past();
  if (wildcard)
    if (const auto subscribed = core_.subscribe_pattern(now, pattern, subscription->order()); !subscribed)
      return subscribed.error() == Errc::too_large ? Error{Errc::too_large,
                                                           "this peer has reached its limit of different "
                                                           "wildcard patterns (limits.patterns_max)"}
                                                   : open_error(subscribed.error(), pattern);
  Feed& feed =
      subscriptions_.add_feed(std::make_unique<Feed>(subscription, wildcard, drops_, std::move(filter)));
  feed.called_us = core_.self().wall_us(std::min(now, called_at));
  if (subscription->options().from.kind() == Start::Kind::now) starts_.watch(feed, std::min(now, called_at));
  if (!wildcard) opener_.open_for_feed(now, feed);
  return {};
}

void LocalTopics::unsubscribe(Time now, const SubscriptionState* subscription) {
  Feed* feed = subscriptions_.find_feed(subscription);
  if (!feed) return;
  opener_.forget(*feed);
  last_values_.forget(*feed);
  starts_.forget(*feed);
  dispatcher_.forget(*feed);
  history_.close_reader(now, *feed);
  replays_.forget(now, *feed);
  prefixes_.leave_shadowed(now, *feed);
  if (feed->wildcard())
    core_.unsubscribe_pattern(now, subscription->pattern(), subscription->order());
  else if (feed->opened)
    core_.close_topic(now, feed->topic, Use::subscribe, feed->order());
  subscriptions_.remove_feed(*feed);
}

Result<void> LocalTopics::seek(Time now, const SubscriptionState* subscription, Start to) {
  auto moved = history_.seek(now, subscription, to);
  if (Feed* feed = moved ? subscriptions_.find_feed(subscription) : nullptr) starts_.forget(*feed);
  return moved;
}

void LocalTopics::end_forbidden(Time now) {
  std::vector<const SubscriptionState*> ended;
  for (const auto& feed : subscriptions_.feeds()) {
    SubscriptionState& subscription = feed->subscription();
    const auto allowed = common_.rights.check(Right::subscribe, subscription.pattern());
    if (allowed) continue;
    subscription.refuse(subscription.pattern(), allowed.error());
    dispatcher_.mark_for_wake(*feed);
    ended.push_back(&subscription);
  }
  dispatcher_.wake();
  for (const SubscriptionState* subscription : ended) unsubscribe(now, subscription);
}

void LocalTopics::schedule(const SubscriptionState* subscription) {
  if (Feed* feed = subscriptions_.find_feed(subscription)) dispatcher_.mark_for_wake(*feed);
}

void LocalTopics::refill(const SubscriptionState* subscription) {
  if (Feed* feed = subscriptions_.find_feed(subscription)) dispatcher_.refill(*feed);
}

void LocalTopics::on_notice(Time now, const TopicNotice& notice) {
  using Kind = TopicNotice::Kind;
  const auto* route = subscriptions_.find_route(notice.topic);
  if (notice.kind == Kind::refused || notice.kind == Kind::moved || notice.kind == Kind::renumbered)
    replays_.abandon(notice.topic);
  switch (notice.kind) {
    case Kind::absent: dispatcher_.on_absence(notice); break;
    case Kind::opened:
      subscriptions_.ensure_route(notice.topic, notice.text);
      subscriptions_.attach_patterns(notice.topic);
      break;
    case Kind::unordered: dispatcher_.on_order_mismatch(notice); break;
    case Kind::over_limit:
      dispatcher_.refuse_for_patterns(notice.text, limit_error(notice.text, notice.number == 1));
      break;
    case Kind::unsupported:
      dispatcher_.refuse_for_patterns(notice.text, later_release_error(notice.text));
      break;
    case Kind::ended:
      dispatcher_.forget(notice.topic);
      if (!route) break;
      starts_.on_topic_closed(*route);
      subscriptions_.remove_route(notice.topic);
      break;
    case Kind::streams_full:
      if (!route) break;
      dispatcher_.notify_all(*route, Status::Kind::topic_refused,
                             "events of " + to_text(notice.peer) + " are dropped: " + *route->name +
                                 " has too many streams (limits.streams_max)");
      break;
    case Kind::resent:  // in a queue, Receipt::duplicate means that the put has added no message
      if (const TopicHandle* handle = handles_.find(notice.topic);
          handle && !handle->name.starts_with(queue::topic_prefix))
        handle->receipts->on_resent(Seq{notice.number});
      break;
    case Kind::accepted:
      if (const TopicHandle* handle = handles_.find(notice.topic))
        handle->receipts->on_in_outbox(Seq{notice.number});
      break;
    case Kind::no_room: pump_.stop_waiting(notice, {Errc::too_large, notice.text}); break;
    case Kind::given_up:
      pump_.stop_waiting(
          notice, {Errc::no_quorum, "the event has left this peer's cache before another peer confirmed it"});
      break;
    case Kind::untaken: pump_.schedule_retry(notice.topic, Seq{notice.number}); break;
    case Kind::ready:
      // process_pending() polls for readiness instead, because a later subscription needs `ready` too.
      break;
    case Kind::refused:
      if (route) {
        log_conflict(now, *route, notice);
        if (const std::uint64_t discarded = handles_.remove(notice.topic, notice.text))
          drops_.add(DropReason::topic_closed, *route->name, common_.id, discarded);
        starts_.on_topic_closed(*route);
        opener_.on_topic_closed(now, *route, notice.text);
      } else {
        // A topic in a domain has no route of its own.
        opener_.on_domain_topic_closed(notice.topic, notice.text);
        common_.waker->wake();
      }
      break;
    case Kind::moved:
      if (!route) break;
      if (notice.number == 0) log_conflict(now, *route, notice);
      pump_.on_quorum_change(notice);
      starts_.on_topic_moved(*route);
      opener_.on_topic_moved(*route, notice);
      dispatcher_.on_topic_change(*route, notice);
      common_.waker->wake();
      break;
    case Kind::rerouted:
      opener_.on_rerouted();
      common_.waker->wake();
      break;
    case Kind::copy_deleted:
    case Kind::overruled:
    case Kind::outranked:
    case Kind::contested:
    case Kind::forked: break;  // Subscribers learn of a fork from the new generation.
    case Kind::reconfigured: handles_.refresh(notice.topic); break;
    case Kind::renumbered:
      if (!route) break;
      log_conflict(now, *route, notice);
      StartWatch::on_renumbered(*route);
      [[fallthrough]];
    case Kind::lagging:
      if (route) dispatcher_.on_topic_change(*route, notice);
      break;
    case Kind::member_joined:
    case Kind::member_left:
      if (route) dispatcher_.on_member_change(*route, notice.peer);
      break;
    case Kind::no_quorum:
    case Kind::quorum_back:
      if (route) on_quorum_change(now, *route, notice);
      break;
    case Kind::live:
    case Kind::fenced:
    case Kind::reader_limit:
      if (route) history_.on_reader_change(*route, notice);
      break;
    case Kind::saved:
      if (route) history_.on_cursor_saved(*route, notice);
      break;
  }
}

void LocalTopics::log_conflict(Time now, const SubscriptionTable::Route& route, const TopicNotice& notice) {
  log_.line(now, LinkId{}, "topic.conflict", {.level = "warn", .topic = *route.name, .reason = notice.text});
}

void LocalTopics::on_quorum_change(Time now, const SubscriptionTable::Route& route,
                                   const TopicNotice& notice) {
  const bool lost = notice.kind == TopicNotice::Kind::no_quorum;
  log_.line(now, LinkId{}, lost ? "topic.minority" : "topic.majority",
            {.level = lost ? "warn" : "info", .topic = *route.name, .reason = notice.text});
  pump_.on_quorum_change(notice);
  route.lacks_quorum = lost;
  dispatcher_.notify_all(route, lost ? Status::Kind::no_quorum : Status::Kind::quorum_back, notice.text);
}

bool LocalTopics::process_pending(Time now) {
  const bool readers_ran = history_.process_pending(now);
  const bool replays_ran = replays_.process_pending(now);
  const bool pacer_ran = pacer_.step(now);
  const bool released = handles_.release_unused(now);
  if (released) subscriptions_.remove_unused_routes();
  const bool opener_ran = opener_.process_pending(now);
  const bool interests_changed = subscriptions_.interests_changed();
  subscriptions_.flush_interests(now);
  dispatcher_.notify_ready();
  const bool starts_ran = starts_.process_pending(now);
  member_waiter_.process_pending(now);
  const bool last_values_ran = last_values_.process_pending(now);
  const bool audit_ran = audit_.process_pending(now);
  return starts_ran || last_values_ran || audit_ran || readers_ran || replays_ran || pacer_ran || released ||
         opener_ran || interests_changed;
}

void LocalTopics::close() {
  const Error closed{Errc::closed, "the peer is closed"};
  opener_.fail_all(closed);
  member_waiter_.fail_all(closed);
  history_.fail_all(closed);
  handles_.close();
  dispatcher_.close();
}

}  // namespace boato
