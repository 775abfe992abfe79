// SPDX-License-Identifier: Apache-2.0
#include "node/host/topics/local_topics.hpp"

#include "overlay/base/text.hpp"
#include "overlay/interest/covers.hpp"
#include "overlay/interest/topic_interest.hpp"
#include "overlay/order/strength.hpp"
#include "overlay/wire/contract.hpp"

#include <algorithm>

namespace boato {
Error open_error(Errc code, const std::string& name) {
  switch (code) {
    case Errc::bad_name:
      return {code,
              "'" + name +
                  "' is not a topic name: 1 to 16 levels between '/', no '+', no '#', at most 255 bytes"};
    case Errc::conflict:
      return {code,
              name +
                  " is declared with another contract, as whoever used it first said or by default: join it "
                  "as it is (boato topic info " +
                  name + "), or end those who use it, boato topic rm " + name + ", and create it anew"};
    case Errc::not_allowed:
      return {code,
              "the contract of " + name +
                  " is not offered by this version: an unreliable topic is of durability memory and of order "
                  "none, fifo or causal; one that holds events for cursors is reliable, on disk, and not of "
                  "order "
                  "total; a centralised sequencer needs order total; and the topic that names a domain is of "
                  "no other one"};
    case Errc::no_such:
      return {code, "the domain of " + name +
                        " is named by a topic that does not exist: create that first, with the contract that "
                        "they are to share"};
    case Errc::no_quorum:
      return {code, name +
                        " needs replicas, and no peer that could be one is known here yet: for a topic on "
                        "disk start nodes with a data folder (--data-dir), for one of order total or a "
                        "uniform one any node; "
                        "and ask again"};
    case Errc::too_large:
      return {code, name + " cannot be opened: this peer has as many topics as limits.topics_max allows"};
    default: return {code, name + " cannot be opened"};
  }
}

Error order_error(const std::string& name, Order contract, Order asked) {
  return {Errc::not_allowed, name + " is of order " + std::string{to_string(contract)} +
                                 ", which does not give " + std::string{to_string(asked)} +
                                 ": ask for a weaker order, or for none in particular"};
}

LocalTopics::Topic* LocalTopics::find(TopicTag tag) {
  if (last_ && last_->tag == tag) return last_;
  const auto at = std::ranges::lower_bound(topics_, tag, {}, [](const auto& t) { return t->tag; });
  if (at == topics_.end() || (*at)->tag != tag) return nullptr;
  return last_ = at->get();
}

LocalTopics::Topic& LocalTopics::ensure(TopicTag tag, const std::string& name) {
  if (Topic* known = find(tag)) return *known;
  auto topic = std::make_unique<Topic>();
  topic->tag = tag;
  topic->name = common_.home->intern(name);
  const auto at = std::ranges::lower_bound(topics_, tag, {}, [](const auto& t) { return t->tag; });
  Topic& made = **topics_.insert(at, std::move(topic));
  attach_patterns(made);
  return made;
}

Order LocalTopics::contract_order(TopicTag topic) const {
  const TopicRecord* record = core_.directory().find(topic);
  return record ? record->contract.order : Contract{}.order;
}

void LocalTopics::attach(Topic& topic, Feed& feed) {
  const bool ahead =
      feed.wildcard() && !core_.domains().takes_any(feed.subscription().pattern(), *topic.name);
  const auto taker = std::ranges::find(topic.feeds, &feed, &Taker::feed);
  if (taker != topic.feeds.end()) {
    if (taker->ahead && !ahead) awaited_.push_back({&feed, topic.tag});
    taker->ahead = ahead;
    return;
  }
  const Order contract = contract_order(topic.tag);
  const Order order = feed.optimistic() ? contract : feed.order().value_or(contract);
  if (!gives(contract, order)) return;  // see tell_unordered
  topic.feeds.push_back({&feed, served_as(contract, order), part_of(topic, feed), ahead});
  want_anew(topic);
  if (!ahead) awaited_.push_back({&feed, topic.tag});
}

void LocalTopics::want_anew(Topic& topic) { topic.retell = retell_ = true; }

// Not while the core hands out effects: what it answers would be lost among them.
void LocalTopics::tell_interests(Time now) {
  if (!std::exchange(retell_, false)) return;
  std::vector<const Predicate*> wanted;
  for (const auto& topic : topics_) {
    if (!std::exchange(topic->retell, false) || topic->feeds.empty()) continue;
    wanted.clear();
    for (const Taker& taker : topic->feeds) wanted.push_back(taker.wants());
    const bool all = std::ranges::find(wanted, nullptr) != wanted.end();
    static_cast<void>(core_.set_interest(now, topic->tag, all ? "TRUE" : merged(wanted)));
  }
}

std::vector<LocalInterest> LocalTopics::interests(TopicTag tag, std::string_view one_of) const {
  std::vector<LocalInterest> out;
  const auto topic = std::ranges::find(topics_, tag, [](const auto& t) { return t->tag; });
  if (topic == topics_.end()) return out;
  const auto name = [](const Predicate* p) { return p ? p->text() : std::string{"TRUE"}; };
  for (const Taker& taker : (*topic)->feeds) {
    const Predicate* p = taker.wants();
    if (p && one_of != *(*topic)->name && !reaches(*p, one_of)) continue;
    const auto same = std::ranges::find(out, name(p), &LocalInterest::where);
    if (same != out.end()) {
      ++same->subscriptions;
      continue;
    }
    LocalInterest interest{name(p), 1, {}};
    for (const Taker& other : (*topic)->feeds) {
      const Predicate* wide = other.wants();
      if (name(wide) == interest.where || (wide && (!p || !covers(*wide, *p)))) continue;
      interest.covered_by = name(wide);
      break;
    }
    out.push_back(std::move(interest));
  }
  return out;
}

void LocalTopics::forget_unused() {
  last_ = nullptr;
  std::erase_if(topics_, [](const auto& t) {
    return !t->handle && std::ranges::all_of(t->feeds, [](const Taker& taker) { return taker.ahead; });
  });
}

Feed* LocalTopics::feed_of(const SubscriptionState* subscription) {
  const auto at = std::ranges::find(feeds_, subscription, [](const auto& f) { return f->shared().get(); });
  return at == feeds_.end() ? nullptr : at->get();
}

// --- the application

void LocalTopics::open(Time now, std::shared_ptr<TopicRequest> request,
                       const std::shared_ptr<PeerCommon>& common) {
  Pending pending;
  pending.name = request->name;
  pending.until = now + request->within;
  pending.since = now;
  pending.settle_latest = now + request->within / 2;
  pending.request = std::move(request);
  pending.common = common;
  pending_.push_back(std::move(pending));
}

Result<void> LocalTopics::subscribe(Time now, const std::shared_ptr<SubscriptionState>& subscription,
                                    std::optional<EventFilter> filter) {
  const std::string& pattern = subscription->pattern();
  const bool wildcard = has_wildcard(pattern);
  if (wildcard)
    if (const auto taken = core_.subscribe_pattern(now, pattern, subscription->order()); !taken)
      return open_error(taken.error(), pattern);
  feeds_.push_back(std::make_unique<Feed>(subscription, wildcard, drops_, std::move(filter)));
  Feed& feed = *feeds_.back();
  if (!wildcard) {
    Pending pending;
    pending.name = pattern;
    pending.feed = &feed;
    pending.until = never;
    pending.since = now;
    pending_.push_back(std::move(pending));
    return {};
  }
  for (const auto& topic : topics_)
    if (core_.domains().has(*topic->name) || pattern_takes(pattern, *topic->name)) attach(*topic, feed);
  return {};
}

void LocalTopics::unsubscribe(Time now, const SubscriptionState* subscription) {
  const auto at = std::ranges::find(feeds_, subscription, [](const auto& f) { return f->shared().get(); });
  if (at == feeds_.end()) return;
  Feed* feed = at->get();
  for (const auto& topic : topics_)
    if (std::erase_if(topic->feeds, [&](const Taker& taker) { return taker.feed == feed; }) > 0)
      want_anew(*topic);
  std::erase_if(pending_, [&](const Pending& p) { return p.feed == feed; });
  for (auto* list : {&awaited_, &unordered_})
    std::erase_if(*list, [&](const Awaited& a) { return a.feed == feed; });
  std::erase(touched_, feed);
  if (feed->reader != ReaderId{}) end_reader(now, *feed);
  if (feed->wildcard())
    core_.unsubscribe_pattern(now, feed->subscription().pattern(), feed->subscription().order());
  else if (feed->opened)
    core_.close_topic(now, feed->topic, Use::subscribe, feed->order());
  feeds_.erase(at);
  forget_unused();
}

void LocalTopics::wait_members(Time now, std::shared_ptr<MembersRequest> request) {
  const Time until = now + request->within;
  member_waits_.push_back({std::move(request), until});
}

void LocalTopics::schedule(const SubscriptionState* subscription) {
  if (Feed* feed = feed_of(subscription)) touch(*feed);
}

void LocalTopics::refill(const SubscriptionState* subscription) {
  if (Feed* feed = feed_of(subscription)) refill(*feed);
}

bool LocalTopics::refill(Feed& feed) {
  const bool any = feed.refill(
      [this](TopicTag tag, const StreamKey& stream, SeqRange range) -> SharedBatch* {
        const Topic* topic = find(tag);
        const EventRef held = topic ? core_.held(tag, stream, range) : EventRef{};
        return held ? lend(held, *topic, 0) : nullptr;
      },
      [this](TopicTag tag) { return find(tag) ? find(tag)->name : nullptr; });
  if (any) touch(feed);
  return any;
}

// --- what the core tells

void LocalTopics::touch(Feed& feed) {
  if (std::exchange(feed.touched, true)) return;
  touched_.push_back(&feed);
}

void LocalTopics::put(Feed& feed, Item item) {
  feed.tell(std::move(item));
  touch(feed);
}

void LocalTopics::on_delivery(Delivery&& delivery) {
  const Topic* topic = find(delivery.topic);
  const auto takes = [&](const Taker& taker) { return taker.takes(delivery); };
  if (!topic || std::ranges::none_of(topic->feeds, takes)) return;
  SharedBatch* batch = lend(delivery.batch, *topic, delivery.hops);
  batch->number = delivery.number;
  batch->numbered = delivery.index;
  batch->uncounted = !wire::is_total(delivery.order);
  for (const Taker& taker : topic->feeds) {
    if (!takes(taker)) continue;
    taker.feed->deliver(topic->tag, taker.order, batch, delivery.index, delivery.count);
    touch(*taker.feed);
  }
  BatchHome::drop(batch);
}

void LocalTopics::on_gap(const GapNotice& notice) {
  const Topic* topic = find(notice.topic);
  if (!topic) return;
  Gap gap;
  gap.topic = *topic->name;
  gap.first = notice.first.raw();
  gap.last = notice.last.raw();
  if (!notice.by_number) gap.stream = EventId{notice.publisher, notice.incarnation.raw(), gap.first};
  gap.reason = static_cast<Gap::Reason>(notice.reason);
  if (notice.reason == GapReason::not_for_you) {
    for (const Taker& taker : topic->feeds) {
      if (!taker.takes(notice.reader, notice.order)) continue;
      if (taker.feed->predicate()) common_.home->count_filtered(gap.last - gap.first + 1);
      if (taker.feed->pass_over(gap)) touch(*taker.feed);
    }
    return;
  }
  for (const Taker& taker : topic->feeds)
    if (!taker.ahead && taker.takes(notice.reader, notice.order)) put(*taker.feed, gap);
}

void LocalTopics::on_notice(Time now, const TopicNotice& notice) {
  if (notice.kind == TopicNotice::Kind::opened) return attach_patterns(ensure(notice.topic, notice.text));
  if (notice.kind == TopicNotice::Kind::unordered) return tell_unordered(notice);
  if (notice.kind == TopicNotice::Kind::untaken)
    return untaken_.emplace_back(notice.topic, Seq{notice.number}), common_.inbox.wake();
  Topic* topic = find(notice.topic);
  if (!topic && notice.kind == TopicNotice::Kind::refused)
    return gone_.emplace_back(notice.topic, notice.text), common_.inbox.wake();
  if (!topic) return;
  Status status;
  status.topic = *topic->name;
  switch (notice.kind) {
    case TopicNotice::Kind::opened:
    case TopicNotice::Kind::unordered:
    case TopicNotice::Kind::untaken:
    case TopicNotice::Kind::ready: return;  // see settle(): a late subscription has to be told as well
    case TopicNotice::Kind::lagging:
      status.kind = Status::Kind::lagging;
      status.behind = notice.number;
      break;
    case TopicNotice::Kind::member_joined: status.kind = Status::Kind::member_joined; break;
    case TopicNotice::Kind::member_left: status.kind = Status::Kind::member_left; break;
    case TopicNotice::Kind::no_quorum:
    case TopicNotice::Kind::quorum_back: return tell_quorum(now, *topic, notice);
    case TopicNotice::Kind::renumbered:
      log_.line(now, LinkId{}, "topic.conflict",
                {.level = "warn", .topic = *topic->name, .reason = notice.text});
      status.kind = Status::Kind::topic_refused;
      status.detail = notice.text;
      break;
    case TopicNotice::Kind::refused: refuse(now, *topic, notice.text); return;
    case TopicNotice::Kind::live:
    case TopicNotice::Kind::fenced:
    case TopicNotice::Kind::saved: return on_reader_notice(*topic, notice);
  }
  if (notice.kind != TopicNotice::Kind::lagging) status.peer = notice.peer;
  for (const Taker& taker : topic->feeds) {
    Feed* feed = taker.feed;
    const auto waits = std::ranges::find_if(
        awaited_, [&](const Awaited& a) { return a.feed == feed && a.tag == notice.topic; });
    if (taker.ahead || (waits != awaited_.end() && !waits->again)) continue;
    put(*feed, status);
    if (notice.kind == TopicNotice::Kind::renumbered && waits == awaited_.end())
      awaited_.push_back({feed, notice.topic, true});
  }
}

void LocalTopics::tell_quorum(Time now, Topic& topic, const TopicNotice& notice) {
  const bool minority = notice.kind == TopicNotice::Kind::no_quorum;
  log_.line(now, LinkId{}, minority ? "topic.minority" : "topic.majority",
            {.level = minority ? "warn" : "info", .topic = *topic.name, .reason = notice.text});
  if (topic.handle) {
    std::optional<Error> why;
    if (minority) {
      why.emplace(Errc::no_quorum, notice.text);
      why->reachable = static_cast<std::uint32_t>(notice.number);
      why->needed = topic.handle->replicas / 2 + 1;
      why->since = std::chrono::time_point_cast<Duration>(std::chrono::system_clock::now());
    }
    topic.handle->receipts->set_minority(std::move(why));
  }
  Status status;
  status.topic = *topic.name;
  status.kind = minority ? Status::Kind::no_quorum : Status::Kind::quorum_back;
  status.detail = notice.text;
  for (const Taker& taker : topic.feeds)
    if (!taker.ahead) put(*taker.feed, status);
}

void LocalTopics::tell_unordered(const TopicNotice& notice) {
  const Order contract = contract_order(notice.topic);
  for (const auto& feed : feeds_) {
    const Order order = feed->subscription().order().value_or(contract);
    const bool told = std::ranges::any_of(
        unordered_, [&](const Awaited& a) { return a.feed == feed.get() && a.tag == notice.topic; });
    if (!feed->wildcard() || told || gives(contract, order) ||
        !pattern_takes(feed->subscription().pattern(), notice.text))
      continue;
    unordered_.push_back({feed.get(), notice.topic});
    Status status;
    status.kind = Status::Kind::topic_refused;
    status.topic = notice.text;
    status.detail = order_error(notice.text, contract, order).detail;
    put(*feed, std::move(status));
  }
}

// The core has closed the topic: who publishes gets an error, who subscribed follows the founding that won.
void LocalTopics::refuse(Time now, Topic& topic, const std::string& why) {
  log_.line(now, LinkId{}, "topic.conflict", {.level = "warn", .topic = *topic.name, .reason = why});
  Status status;
  status.kind = Status::Kind::topic_refused;
  status.topic = *topic.name;
  status.detail = why;
  for (const Taker& taker : topic.feeds) {
    Feed* feed = taker.feed;
    if (!taker.ahead) put(*feed, status);
    feed->reader = {};  // the core has ended it with the topic
    std::erase_if(awaited_, [&](const Awaited& a) { return a.feed == feed && a.tag == topic.tag; });
    if (feed->wildcard() || !std::exchange(feed->opened, false)) continue;
    Pending pending;
    pending.name = feed->subscription().pattern();
    pending.feed = feed;
    pending.until = never;
    pending.since = now;
    pending_.push_back(std::move(pending));
  }
  if (topic.handle) {
    topic.handle->outbox->close();
    topic.handle->outbox->drop(common_.home->slabs());
    topic.handle->receipts->close();
  }
  last_ = nullptr;
  std::erase_if(topics_, [&](const auto& t) { return t.get() == &topic; });
}

void LocalTopics::on_taken(const TakenNotice& taken) {
  if (const Topic* topic = find(taken.topic); topic && topic->handle)
    topic->handle->receipts->on_taken(taken);
}

void LocalTopics::on_ordered(const OrderedNotice& ordered) {
  if (const Topic* topic = find(ordered.topic); topic && topic->handle)
    topic->handle->receipts->on_ordered(ordered);
}

}  // namespace boato
