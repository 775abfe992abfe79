// SPDX-License-Identifier: Apache-2.0
// What LocalTopics does once per turn, and at the end.
#include "node/host/publish/receivers.hpp"
#include "node/host/topics/local_topics.hpp"
#include "overlay/interest/topic_interest.hpp"
#include "overlay/order/strength.hpp"
#include "overlay/wire/contract.hpp"

#include <algorithm>

namespace boato {
namespace {

// A total order in memory is read from its beginning by its numbers, without a reader of the past.
bool replays_numbers(const Contract& contract, const SubscriptionState& subscription) {
  const Start::Kind kind = subscription.options().from.kind();
  return wire::is_total(contract.order) && contract.durability == Durability::memory &&
         gives(contract.order, subscription.order().value_or(contract.order)) && !subscription.durable() &&
         (kind == Start::Kind::beginning || kind == Start::Kind::events || kind == Start::Kind::last);
}

// Of one outbox per turn: then sockets are looked at again. As many full batches as are hashed at once.
constexpr std::size_t publish_batches_max = 32;
constexpr std::size_t publish_bytes_max = std::size_t{768} << 10;

}  // namespace

bool LocalTopics::publish(Time now) {
  publish_untaken();
  common_.outboxes->take_marked(busy_);
  if (busy_.empty()) return false;
  bool more = false;
  std::erase_if(busy_, [&](const std::shared_ptr<Outbox>& outbox) {
    if (!core_.has_room(outbox->topic()) && find(outbox->topic()))
      return false;  // asked again after the next flush
    outbox->set_divisible(core_.divides(outbox->topic()));
    bool empty = false;
    for (std::size_t bytes = 0; taken_.size() < publish_batches_max && bytes < publish_bytes_max && !empty;) {
      Outbox::Batch batch;
      empty = !outbox->take(batch, common_.home->slabs());
      bytes += batch.builder.size();
      if (!empty) taken_.push_back(std::move(batch));
    }
    publish_taken(now, outbox->topic());
    more = more || !empty;
    return empty;
  });
  common_.outboxes->refill(common_.home->slabs());
  return more;
}

void LocalTopics::publish_taken(Time now, TopicTag topic) {
  if (!core_.divides(topic)) {
    for (Outbox::Batch& batch : taken_)
      if (!batch.builder.is_signed()) unhashed_.push_back(&batch.builder);
    core_.hash(unhashed_);
    unhashed_.clear();
  }
  for (Outbox::Batch& batch : taken_) {
    const std::uint16_t count = batch.count;
    const bool taken = core_.publish(now, topic, batch.builder, batch.first);
    common_.outboxes->release(batch.reserved);
    if (taken) continue;
    const Topic* refused = find(topic);
    drops_.add(DropReason::topic_closed, refused ? std::string_view{*refused->name} : std::string_view{},
               common_.id, count);
    log_.line(now, LinkId{}, "topic.conflict",
              {.level = "warn", .reason = "events of a closed topic were dropped", .n = count});
  }
  taken_.clear();
}

// The core does not open it.
void LocalTopics::refuse(Pending& pending, Errc code) {
  Error error = open_error(code, pending.name);
  if (pending.request) return pending.request->answer.give(error);
  SubscriptionState& subscription = pending.feed->subscription();
  const TopicRecord* record = core_.domains().carrier(pending.name);
  const Order contract = record ? record->contract.order : Contract{}.order;
  const Order order = subscription.order().value_or(contract);
  if (code == Errc::not_allowed && !gives(contract, order))
    error = order_error(pending.name, contract, order);
  else if (code == Errc::not_allowed && record && replays_numbers(record->contract, subscription))
    error.detail = pending.name +
                   " is read on this peer already, and a total order is read from its beginning only by one "
                   "that takes none of its events yet: give this subscription a peer of its own (--join)";
  subscription.refuse(pending.name, std::move(error));
  touch(*pending.feed);
}

// Opens the topic in the core. False: not yet.
bool LocalTopics::open_now(Time now, Pending& pending) {
  const TopicRecord* known = core_.domains().carrier(pending.name);
  if (!known && !core_.settled() &&
      now < std::min(pending.settle_latest, pending.since + core_.settle_within()))
    return false;
  if (!known && core_.directory().find(pending.name) && now < pending.settle_latest)
    return false;  // its domain
  if (pending.feed && pending.feed->optimistic() && !(known && known->contract.order == Order::total)) {
    const std::string is =
        known ? " is of order " + std::string{to_string(known->contract.order)} : " is not known here";
    pending.feed->subscription().refuse(
        pending.name, Error{Errc::not_allowed,
                            pending.name + is + ": an optimistic subscription needs a topic of order total"});
    touch(*pending.feed);
    return true;
  }
  const auto contract = pending.request ? pending.request->contract : std::nullopt;
  // One use for publishing per topic, whatever the number of handles: numbers go on until the peer ends.
  if (pending.request) {
    const auto same =
        std::ranges::find_if(topics_, [&](const auto& t) { return open_handle(*t, pending.name); });
    if (same != topics_.end() && (!contract || *contract == open_handle(**same, pending.name)->contract)) {
      pending.opened = true;
      pending.tag = (*same)->tag;
      return true;
    }
  }
  Taking taking;
  std::optional<Predicate> part;
  if (pending.feed) {
    if (pending.feed->predicate()) taking.interest = pending.feed->predicate()->text();
    if (known && known->name != pending.name) {
      part = topic_interest(pending.name, pending.feed->predicate());
      taking.interest = part->text();
    }
    taking.from_beginning = known && replays_numbers(known->contract, pending.feed->subscription());
    pending.feed->by_number = taking.from_beginning;
    if (const Start& from = pending.feed->subscription().options().from; from.kind() == Start::Kind::events)
      taking.last = from.value();
    taking.order = pending.feed->order();
  }
  const auto tag =
      core_.open_topic(now, pending.name, contract, pending.request ? Use::publish : Use::subscribe, taking);
  // A topic that is to be kept, and nobody is known yet who could, or a domain that is not known: they may be
  // on their way.
  const bool early = !tag && (tag.error() == Errc::no_quorum || tag.error() == Errc::no_such);
  if (early && now < pending.settle_latest) return false;
  if (!tag) {
    refuse(pending, tag.error());
    return true;
  }
  pending.opened = true;
  pending.tag = *tag;
  const TopicRecord* named = core_.directory().find(pending.name);
  const TopicRecord* carries = core_.directory().find(*tag);
  Topic& topic = ensure(*tag, carries ? carries->name : pending.name);
  if (pending.feed) {
    pending.feed->opened = true;
    pending.feed->topic = *tag;
    pending.feed->named = named ? named->tag : *tag;
    attach(topic, *pending.feed);
    if (pending.feed->subscription().reads_past() && !taking.from_beginning)
      if (const auto begun = begin_reader(now, *tag, *pending.feed); !begun) {
        Status status;
        status.kind = Status::Kind::topic_refused;
        status.topic = pending.name;
        status.detail = begun.error().detail;
        put(*pending.feed, std::move(status));
      }
  } else if (!topic.handle) {
    const auto view = core_.topic(*tag);
    topic.handle = std::make_shared<TopicHandle>();
    topic.handle->peer = pending.common;
    topic.handle->tag = *tag;
    topic.handle->name = *topic.name;
    topic.handle->contract = view ? view->contract : Contract{};
    topic.handle->replicas = view ? static_cast<std::uint32_t>(view->replicas.size()) : 0;
    // What comes before an event is known to the loop thread alone, and signed with the event.
    const bool ahead = view && view->contract.order != Order::causal;
    topic.handle->outbox = std::make_shared<Outbox>(
        common_.outboxes, *tag, ahead ? Outbox::Signer{&core_.self(), view->id} : Outbox::Signer{});
    topic.handle->receipts = std::make_shared<ReceiptBook>(
        common_.id, common_.incarnation,
        [delivery = common_.delivery](std::function<void()> task) { delivery->post(std::move(task)); });
  }
  return true;
}

bool LocalTopics::step(Time now, Pending& pending) {
  if (!pending.opened && !open_now(now, pending)) return false;
  if (!pending.opened || pending.feed) return true;
  Topic* topic = find(pending.tag);
  if (!topic || !topic->handle) {
    pending.request->answer.give(open_error(Errc::conflict, pending.name));
    return true;
  }
  if (core_.topic_ready(pending.tag)) {
    pending.request->answer.give(handle_of(*topic, pending.name));
    return true;
  }
  if (now < pending.until) return false;
  pending.request->answer.give(
      Error{Errc::timeout,
            pending.name + ": no member of the topic has answered in time; it stays open, ask again"});
  return true;
}

bool LocalTopics::settle(Time now) {
  bool called = settle_readers(now) || retell_ || !gone_.empty();
  leave_gone(now);
  if (!pending_.empty()) {
    std::vector<Pending> pending = std::exchange(pending_, {});
    std::erase_if(pending, [&](Pending& p) { return step(now, p); });
    for (Pending& p : pending) pending_.push_back(std::move(p));
    called = true;
  }
  tell_interests(now);
  std::erase_if(awaited_, [&](const Awaited& a) {
    if (!core_.topic_ready(a.tag)) return false;
    Status status;
    status.kind = Status::Kind::ready;
    status.topic = find(a.tag) ? *find(a.tag)->name : std::string{};
    put(*a.feed, std::move(status));
    return true;
  });
  std::erase_if(member_waits_, [&](const MembersWait& wait) {
    const auto view = core_.topic(wait.request->topic);
    const bool shared = view && core_.domains().has(view->name);  // its members may want other topics
    const std::size_t others = other_receivers(core_.roster(wait.request->topic), common_.id,
                                               shared ? std::string_view{wait.request->name} : "");
    if (!view) {
      wait.request->answer.give(Error{Errc::closed, "the topic is closed"});
    } else if (others >= wait.request->count) {
      wait.request->answer.give({});
    } else if (now >= wait.until) {
      wait.request->answer.give(Error{Errc::timeout, wait.request->name + " has " + std::to_string(others) +
                                                         " other members that want events, not " +
                                                         std::to_string(wait.request->count)});
    } else {
      return false;
    }
    return true;
  });
  return called;
}

void LocalTopics::wake() {
  if (touched_.empty()) return;
  // A full queue may have drained between the refusal and the note that it lags: then nobody else would look.
  for (std::size_t i = 0; i < touched_.size(); ++i) {
    if (touched_[i]->lags()) refill(*touched_[i]);
    touched_[i]->end_turn();
  }
  scheduled_.clear();
  for (Feed* feed : touched_) {
    feed->touched = false;
    if (feed->subscription().wake()) scheduled_.push_back(feed->shared());
  }
  touched_.clear();
  common_.delivery->schedule(scheduled_);
  scheduled_.clear();
}

// --- the end

std::uint64_t LocalTopics::waiting() const {
  std::uint64_t events = 0;
  for (const auto& topic : topics_)
    if (topic->handle) events += topic->handle->outbox->waiting();
  return events;
}

std::uint64_t LocalTopics::untaken() const {
  std::uint64_t events = 0;
  for (const auto& topic : topics_)
    if (topic->handle && topic->handle->contract.reliability != Reliability::unreliable)
      events += core_.untaken_events(topic->tag);
  return events;
}

std::uint64_t LocalTopics::lagging() const {
  return static_cast<std::uint64_t>(std::ranges::count_if(feeds_, [](const auto& f) { return f->lags(); }));
}

void LocalTopics::close_outboxes() {
  for (const auto& topic : topics_)
    if (topic->handle) topic->handle->outbox->close();
}

void LocalTopics::close(SlabPool& slabs) {
  const Error closed{Errc::closed, "the peer is closed"};
  for (const Pending& p : pending_)
    if (p.request) p.request->answer.give(closed);
  for (const MembersWait& wait : member_waits_) wait.request->answer.give(closed);
  for (const Save& save : saves_) save.answer->give(closed);
  for (const auto& topic : topics_) {
    if (!topic->handle) continue;
    topic->handle->outbox->close();
    topic->handle->outbox->drop(slabs);
    topic->handle->receipts->close();
  }
  for (const auto& feed : feeds_) {
    if (feed->subscription().polled()) continue;  // poll() answers `closed`
    Status status;
    status.kind = Status::Kind::closed;
    put(*feed, std::move(status));
  }
  wake();
  for (const auto& feed : feeds_) feed->subscription().close();
  busy_.clear();
  feeds_.clear();
  topics_.clear();
}

}  // namespace boato
