// SPDX-License-Identifier: Apache-2.0
#include "node/engine/topics/subscription_table.hpp"

#include "overlay/base/text.hpp"
#include "overlay/interest/covers.hpp"
#include "overlay/interest/topic_interest.hpp"
#include "overlay/membership/domains.hpp"
#include "overlay/order/strength.hpp"
#include "overlay/peer_core.hpp"

#include <algorithm>
#include <utility>

namespace boato {

Feed& SubscriptionTable::add_feed(std::unique_ptr<Feed> feed) {
  Feed& added = *feeds_.emplace_back(std::move(feed));
  entries_[&added.subscription()].place = std::prev(feeds_.end());
  if (!added.wildcard()) return added;
  patterns_.push_back(&added);
  for (const auto& [tag, route] : routes_)
    if (core_.domains().has(*route.name) || pattern_takes(added.subscription().pattern(), *route.name))
      attach(tag, added);
  return added;
}

void SubscriptionTable::remove_feed(const Feed& feed) {
  const FeedEntry entry = std::move(entries_.extract(&feed.subscription()).mapped());
  if (feed.wildcard()) {
    std::erase(patterns_, &feed);
    for (auto& [tag, route] : routes_) remove_subscriber(route, feed);
    remove_unused_routes();
  }
  last_found_ = nullptr;
  for (const TopicTag tag : entry.attached) {
    const auto route = routes_.find(tag);
    if (route == routes_.end()) continue;
    remove_subscriber(route->second, feed);
    if (is_unused(route->second)) routes_.erase(route);
  }
  std::erase_if(ready_waits_, [&](const ReadyWait& wait) { return wait.feed == &feed; });
  feeds_.erase(entry.place);
}

void SubscriptionTable::remove_subscriber(Route& route, const Feed& feed) {
  const auto subscriber = std::ranges::find(route.subscribers, &feed, &Subscriber::feed);
  if (subscriber == route.subscribers.end()) return;
  route.subscribers.erase(subscriber);
  if (route.index) route.index->remove(feed);
  route.interest.on_removed();
  mark_interest_changed(route);
}

Feed* SubscriptionTable::find_feed(const SubscriptionState* subscription) const {
  const auto entry = entries_.find(subscription);
  return entry == entries_.end() ? nullptr : entry->second.place->get();
}

std::uint64_t SubscriptionTable::purged_in(const SubscriptionState& subscription) const {
  const Feed* feed = find_feed(&subscription);
  return feed && feed->compacted ? feed->compacted->purged() : 0;
}

const SubscriptionTable::Route* SubscriptionTable::find_route(TopicTag tag) const {
  if (last_found_ && last_found_->tag == tag) return last_found_;
  const auto found = routes_.find(tag);
  if (found == routes_.end()) return nullptr;
  last_found_ = &found->second;
  return last_found_;
}

SubscriberIndex* SubscriptionTable::index_of(const Route& route, const ClockPort& clock) {
  if (!route.index && route.subscribers.size() >= SubscriberIndex::subscribers_least)
    route.index = std::make_unique<SubscriberIndex>(*route.name, route.subscribers, clock.wall_us());
  return route.index.get();
}

bool SubscriptionTable::lags(TopicTag tag) const {
  const Route* route = find_route(tag);
  return route && std::ranges::any_of(route->subscribers, [](const Subscriber& subscriber) {
           return subscriber.feed->lags() || subscriber.feed->held_up;
         });
}

const SubscriptionTable::Route& SubscriptionTable::ensure_route(TopicTag tag, const std::string& name) {
  if (const Route* existing = find_route(tag)) return *existing;
  Route& route = routes_[tag];
  route.tag = tag;
  route.name = std::make_shared<const std::string>(name);
  attach_patterns(tag);
  return route;
}

void SubscriptionTable::remove_route(TopicTag tag) {
  for (const Subscriber& subscriber : routes_.at(tag).subscribers) cancel_ready_wait(*subscriber.feed, tag);
  last_found_ = nullptr;
  routes_.erase(tag);
}

void SubscriptionTable::remove_unused_routes() {
  last_found_ = nullptr;
  std::erase_if(routes_, [&](const auto& entry) { return is_unused(entry.second); });
}

bool SubscriptionTable::is_unused(const Route& route) const {
  return std::ranges::all_of(route.subscribers, &Subscriber::provisional) && !handles_.find(route.tag);
}

void SubscriptionTable::attach(TopicTag tag, Feed& feed) {
  Route& route = routes_.at(tag);
  const bool provisional =
      feed.wildcard() && !core_.domains().takes_any(feed.subscription().pattern(), *route.name);
  std::vector<TopicTag>& tags = entries_.at(&feed.subscription()).attached;
  const bool first_time = !feed.wildcard() && std::ranges::find(tags, tag) == tags.end();
  if (first_time) tags.push_back(tag);
  const auto attached =
      first_time ? route.subscribers.end() : std::ranges::find(route.subscribers, &feed, &Subscriber::feed);
  if (attached != route.subscribers.end()) {
    if (attached->provisional && !provisional) ready_waits_.push_back({&feed, tag});
    if (std::exchange(attached->provisional, provisional) != provisional) route.index.reset();
    return;
  }
  const Order provided = contract_order(tag);
  const Order requested = feed.optimistic() ? provided : feed.order().value_or(provided);
  if (!gives(provided, requested)) return;  // Dispatcher::on_order_mismatch notifies the feed.
  route.subscribers.push_back(
      {&feed, served_as(provided, requested), domain_filter(route, feed), provisional, is_on_disk(tag)});
  if (route.index) route.index->add(route.subscribers.back());
  if (route.interest.on_added(route.subscribers.back(), contract_of(tag))) mark_interest_changed(route);
  if (!provisional && tag != feed.shadowed) ready_waits_.push_back({&feed, tag});
}

// Every pattern is attached to every domain. The first events of a new topic in the domain can arrive before
// the topic's record does, and a matching pattern must receive them.
void SubscriptionTable::attach_patterns(TopicTag tag) {
  const std::string& name = *routes_.at(tag).name;
  const bool domain = core_.domains().has(name);
  for (Feed* feed : patterns_)
    if (domain || pattern_takes(feed->subscription().pattern(), name)) attach(tag, *feed);
}

void SubscriptionTable::detach(TopicTag tag, const Feed& feed) {
  if (const auto route = routes_.find(tag); route != routes_.end()) remove_subscriber(route->second, feed);
  cancel_ready_wait(feed, tag);
}

void SubscriptionTable::cancel_ready_wait(const Feed& feed, TopicTag tag) {
  std::erase_if(ready_waits_, [&](const ReadyWait& wait) { return wait.feed == &feed && wait.tag == tag; });
}

std::vector<Feed*> SubscriptionTable::update_orders(TopicTag tag) {
  const Order provided = contract_order(tag);
  std::vector<Feed*> detached;
  Route& route = routes_.at(tag);
  route.index.reset();
  route.interest.reset();
  mark_interest_changed(route);
  for (Subscriber& subscriber : route.subscribers) {
    Feed& feed = *subscriber.feed;
    subscriber.on_disk = is_on_disk(tag);
    const Order requested = feed.order().value_or(provided);
    if (gives(provided, requested) && !feed.optimistic() && !feed.subscription().reads_past())
      subscriber.order = served_as(provided, requested);
    else
      detached.push_back(&feed);
  }
  for (const Feed* feed : detached) {
    remove_subscriber(route, *feed);
    cancel_ready_wait(*feed, tag);
  }
  return detached;
}

const SubscriptionTable::ReadyWait* SubscriptionTable::find_ready_wait(const Feed& feed, TopicTag tag) const {
  const auto wait =
      std::ranges::find_if(ready_waits_, [&](const ReadyWait& w) { return w.feed == &feed && w.tag == tag; });
  return wait == ready_waits_.end() ? nullptr : &*wait;
}

void SubscriptionTable::repeat_ready_wait(Feed& feed, TopicTag tag) {
  ready_waits_.push_back({&feed, tag, true});
}

std::vector<SubscriptionTable::ReadyWait> SubscriptionTable::take_ready() {
  std::vector<ReadyWait> ready;
  std::erase_if(ready_waits_, [&](const ReadyWait& wait) {
    if (!core_.topic_ready(wait.tag) || !core_.reader_ready(wait.tag, wait.feed->reader)) return false;
    ready.push_back(wait);
    return true;
  });
  return ready;
}

std::shared_ptr<const Predicate> SubscriptionTable::domain_filter(const Route& route,
                                                                  const Feed& feed) const {
  const std::string& pattern = feed.subscription().pattern();
  if (pattern == *route.name || !core_.domains().has(*route.name)) return nullptr;
  return std::make_shared<const Predicate>(topic_interest(pattern, feed.predicate()));
}

void SubscriptionTable::mark_interest_changed(Route& route) {
  if (!std::exchange(route.interest_changed, true)) changed_interests_.push_back(route.tag);
}

void SubscriptionTable::flush_interests(Time now) {
  while (!interest_deadlines_.empty() && interest_deadlines_.begin()->first <= now) {
    const auto route = routes_.find(interest_deadlines_.extract(interest_deadlines_.begin()).value().second);
    if (route != routes_.end()) mark_interest_changed(route->second);
  }
  for (const TopicTag tag : std::exchange(changed_interests_, {})) {
    const auto found = routes_.find(tag);
    if (found == routes_.end()) continue;
    Route& route = found->second;
    if (!std::exchange(route.interest_changed, false)) continue;
    // The core forgets the filter when the last subscription ends.
    if (route.subscribers.empty())
      route.interest.reset();
    else
      route.interest.report(now, core_, tag, route.subscribers);
    if (const Time due = route.interest.next_deadline(); due != never) interest_deadlines_.emplace(due, tag);
  }
}

std::vector<LocalInterest> SubscriptionTable::interests(TopicTag tag, std::string_view name) const {
  std::vector<LocalInterest> out;
  const Route* route = find_route(tag);
  if (!route) return out;
  const auto text_of = [](const Predicate* filter) { return filter ? filter->text() : std::string{"TRUE"}; };
  // Comparing all pairs is quadratic, so only the oldest subscribers are tried as the wider one.
  const auto candidates =
      std::span{route->subscribers}.first(std::min<std::size_t>(route->subscribers.size(), 16));
  std::map<std::string, std::size_t> places;
  for (const Subscriber& subscriber : route->subscribers) {
    const Predicate* filter = subscriber.filter();
    if (filter && name != *route->name && !reaches(*filter, name)) continue;
    if (const auto [listed, added] = places.try_emplace(text_of(filter), out.size()); !added) {
      ++out[listed->second].subscriptions;
      continue;
    }
    LocalInterest interest{text_of(filter), 1, {}};
    for (const Subscriber& other : candidates) {
      const Predicate* wider = other.filter();
      if (text_of(wider) == interest.where || (wider && (!filter || !covers(*wider, *filter)))) continue;
      interest.covered_by = text_of(wider);
      break;
    }
    out.push_back(std::move(interest));
  }
  return out;
}

const Contract& SubscriptionTable::contract_of(TopicTag tag) const {
  static const Contract unknown;
  const TopicRecord* record = core_.directory().find(tag);
  return record ? record->contract : unknown;
}

}  // namespace boato
