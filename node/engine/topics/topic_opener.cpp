// SPDX-License-Identifier: Apache-2.0
#include "node/engine/topics/topic_opener.hpp"

#include "node/engine/topics/known_partitions.hpp"
#include "node/engine/topics/topic_errors.hpp"
#include "node/util/units.hpp"
#include "overlay/base/prefix.hpp"
#include "overlay/base/system_topics.hpp"
#include "overlay/base/text.hpp"
#include "overlay/interest/topic_interest.hpp"
#include "overlay/membership/domains.hpp"
#include "overlay/membership/placement_rule.hpp"
#include "overlay/order/strength.hpp"
#include "overlay/peer_core.hpp"
#include "overlay/wire/contract.hpp"

#include <algorithm>

namespace boato {
namespace {

// The peer knows no node that could be a replica, or does not know the topic's domain. It may discover
// either soon.
bool is_transient_open_error(Errc code) { return code == Errc::no_quorum || code == Errc::no_such; }

Error no_group_error(const std::string& topic) {
  return {Errc::no_such,
          "there is no group " + topic.substr(group_topics.size()) + ": 'boato group create' makes one"};
}

Error optimistic_order_error(const std::string& name, const TopicRecord* carrier) {
  const std::string cause = carrier ? " has order " + std::string{to_string(carrier->contract.order)}
                                    : " is not known to this peer";
  return {Errc::not_allowed, name + cause + ": an optimistic subscription needs a topic with order total"};
}

}  // namespace

void TopicOpener::open_for_publishing(Time now, std::shared_ptr<TopicRequest> request,
                                      std::shared_ptr<PeerCommon> peer) {
  PendingOpen& pending = pending_.emplace_back();
  pending.name = request->name;
  pending.queued_at = now;
  pending.discovery_deadline = now + bounded(request->within) / 2;
  pending.deadline = now + bounded(request->within);
  if (request->is_free) pending.lookup = LookupState::answered;
  pending.request = std::move(request);
  pending.peer = std::move(peer);
}

void TopicOpener::open_for_feed(Time now, Feed& feed) {
  PendingOpen& pending = pending_.emplace_back();
  pending.name = feed.subscription().pattern();
  pending.feed = &feed;
  pending.queued_at = now;
}

void TopicOpener::forget(const Feed& feed) {
  std::erase_if(pending_, [&](const PendingOpen& pending) { return pending.feed == &feed; });
  std::erase_if(reopening_, [&](const auto& entry) { return entry.first == &feed; });
}

void TopicOpener::on_topic_closed(Time now, const Route& route, const std::string& reason) {
  const bool destroyed_group = is_group_topic(*route.name) && !core_.directory().find(route.tag);
  if (!destroyed_group) dispatcher_.notify_all(route, Status::Kind::topic_refused, reason);
  for (const auto& subscriber : route.subscribers) {
    Feed& feed = *subscriber.feed;
    if (feed.shadowed == route.tag) feed.shadowed = {};
    if (!feed.wildcard() && feed.topic != route.tag) continue;
    feed.reader = {};  // The core closed the reader together with the topic.
    if (feed.wildcard() || !std::exchange(feed.opened, false)) continue;
    if (destroyed_group) {
      close_group_feed(feed);
    } else {
      open_for_feed(now, feed);
      pending_.back().creates_no_topic = feed.subscription().reads_past();
    }
  }
  subscriptions_.remove_route(route.tag);
}

void TopicOpener::on_topic_moved(const Route& route, const TopicNotice& notice) {
  if (notice.number == 0) handles_.revoke(route.tag);
  handles_.refresh(route.tag);
  for (Feed* feed : subscriptions_.update_orders(route.tag)) {
    if (!feed->wildcard()) {
      reopening_.emplace_back(feed, notice.text);
      continue;
    }
    Status status;
    status.kind = Status::Kind::topic_refused;
    status.topic = *route.name;
    status.detail = order_error(*route.name, subscriptions_.contract_order(route.tag), *feed->order()).detail;
    dispatcher_.notify(*feed, std::move(status));
  }
}

void TopicOpener::on_domain_topic_closed(TopicTag own_tag, const std::string& reason) {
  closed_domain_topics_.emplace_back(own_tag, reason);
}

bool TopicOpener::process_pending(Time now) {
  const bool has_work =
      !closed_domain_topics_.empty() || !pending_.empty() || !reopening_.empty() || rerouted_;
  prefixes_.advance();
  if (std::exchange(rerouted_, false)) reroute(now);
  for (const auto& [feed, reason] : std::exchange(reopening_, {}))
    if (feed->opened) reopen(now, *feed, reason);
  if (!closed_domain_topics_.empty()) {
    for (const auto& [own_tag, reason] : std::exchange(closed_domain_topics_, {}))
      leave_domain_topic(now, own_tag, reason);
    subscriptions_.remove_unused_routes();
  }
  for (PendingOpen& pending : std::exchange(pending_, {})) {
    const bool finished = pending.feed ? advance_feed(now, pending) : advance_request(now, pending);
    if (!finished) pending_.push_back(std::move(pending));
  }
  return has_work;
}

void TopicOpener::fail_all(const Error& error) {
  for (const PendingOpen& pending : pending_)
    if (pending.request) pending.request->answer.give(error);
}

bool TopicOpener::advance_request(Time now, PendingOpen& pending) {
  TopicRequest& request = *pending.request;
  if (request.existing && !is_topic_name(pending.name) && !is_prefix_name(pending.name)) {
    request.answer.give(open_error(Errc::bad_name, pending.name));
    return true;
  }
  if (!pending.tag) {
    if (awaits_discovery(now, pending, core_.domains().carrier(pending.name))) return false;
    const LookupState lookup = lookup_for_request(now, pending);
    if (lookup == LookupState::pending && now < pending.deadline) return false;
    const bool would_deny =
        request.find_only || request.existing || (!request.contract && is_missing_group(pending));
    if (lookup == LookupState::pending || (lookup != LookupState::answered && would_deny)) {
      request.answer.give(unknown_name_error(pending.name, lookup));
      return true;
    }
    if (const PartitionLayout layout = known_partitions(core_, pending.name);
        layout.split && resolves_partitions(pending)) {
      watch_other_partitions(now, layout.name_of(pending.name, 0));
      if (request.contract)
        request.answer.give(has_partitions_error(pending.name, layout.count));
      else
        request.answer.give(std::shared_ptr<TopicHandle>{});
      return true;
    }
    if (!request.contract && !request.removes && is_missing_group(pending)) {
      if (awaits_group(now, pending)) return false;
      request.answer.give(no_group_error(pending.name));
      return true;
    }
    if (request.find_only) {
      if (core_.domains().carrier(pending.name))
        request.answer.give(std::shared_ptr<TopicHandle>{});
      else
        request.answer.give(open_error(Errc::no_such, pending.name));
      return true;
    }
    if (request.existing && !core_.domains().carrier(pending.name)) {
      request.answer.give(Error{Errc::no_such, "there is no topic " + pending.name + ": see boato topic ls"});
      return true;
    }
    if (!request.contract && lacks_contract(now, pending.name)) {
      if (!core_.is_offline(now) && now < pending.deadline) return false;
      request.answer.give(Error{
          Errc::no_quorum, "this leaf is " + std::string{core_.links().parent() ? "cut off" : "offline"} +
                               ", and does not know the contract of " + pending.name +
                               ": use the topic once while it is online"});
      return true;
    }
    const TopicRecord* known = core_.directory().find(pending.name);
    pending.declares = pending.declares || (request.contract && (!known || known->implicit));
    request.declared = pending.declares;
    const bool is_blind =
        (!known || (known->implicit && !handles_.find(known->tag))) && core_.is_out_of_touch(now);
    const auto tag = handles_.open(now, pending.name, request.contract, pending.peer);
    if (!tag) {
      if (awaits_room(now, pending, tag.error()) ||
          (tag.error() == Errc::would_block && now < pending.deadline))
        return false;
      const bool names_nothing =
          tag.error() == Errc::no_such && !request.contract && has_wildcard(pending.name);
      if (!names_nothing && is_transient_open_error(tag.error()) && now < pending.discovery_deadline)
        return false;
      request.answer.give(request_error(names_nothing ? Errc::bad_name : tag.error(), request));
      return true;
    }
    pending.tag = *tag;
    pending.handle = handles_.acquire(*tag, pending.name);
    if (is_blind) pending.handle->opened_blind = true;
    ensure_route(*tag, pending.name);
    watch_other_partitions(now, pending.name);
  }

  // A prefix topic may have arrived while the request waited for its topic to become ready.
  if (const TopicRecord* carrier = core_.domains().carrier(pending.name);
      carrier && carrier->tag != *pending.tag) {
    pending.tag.reset();
    return false;
  }
  if (!handles_.find(*pending.tag)) {
    // The topic was removed meanwhile. A plain use opens whatever has the name now.
    pending.tag.reset();
    if (!request.contract && now < pending.deadline) return false;
    request.answer.give(open_error(Errc::conflict, pending.name));
  } else if ((core_.topic_ready(*pending.tag) || outbox_stands_in(now, pending)) &&
             (!pending.declares || core_.topic_accepted(*pending.tag))) {
    request.answer.give(handles_.acquire(*pending.tag, pending.name));
  } else if (now >= pending.deadline) {
    const char* silent = core_.topic_ready(*pending.tag) ? "too few replicas of " : "no member of ";
    const TopicRecord* record = core_.directory().find(*pending.tag);
    const bool is_unused = record && record->contacts.empty() && record->replicas.empty() &&
                           (core_.self().flags & wire::flag_guest) != 0 && !core_.self().is_leaf();
    const char* advice = is_unused ? "a guest can use a topic only while it has a subscriber or a replica"
                                   : "the topic stays open, try again";
    request.answer.give(Error{Errc::timeout, silent + pending.name + " answered in time: " + advice});
  } else {
    return false;
  }
  return true;
}

Error TopicOpener::request_error(Errc code, const TopicRequest& request) const {
  if (const TopicRecord* carrier = core_.domains().carrier(request.name); carrier && !carrier->understood())
    return later_release_error(request.name);
  if (code == Errc::would_block || code == Errc::no_quorum) {
    const std::string obstacle = core_.obstacle_to(request.name);
    if (!obstacle.empty()) return {Errc::no_quorum, request.name + " cannot be created: " + obstacle};
    if (code == Errc::would_block)
      return {Errc::timeout, "the storage nodes have not decided on " + request.name + " in time: try again"};
  }
  if (code == Errc::too_large && request.contract && !wire::is_contract(*request.contract))
    return {code, "the contract of " + request.name + " has a field that is out of range"};
  if (code == Errc::too_large) return limit_error(request.name, !core_.topics_full());
  const TopicRecord* other = code == Errc::conflict ? core_.domains().carrier(request.name) : nullptr;
  if (!other || !request.contract) return open_error(code, request.name);
  if (other->name != request.name && has_wildcard(other->name))
    return under_prefix_error(request.name, other->name);
  Contract existing = other->contract;
  existing.place = placement_of(*other);
  return other->name == request.name && request.contract->domain.empty()
             ? conflict_error(request.name, existing, *request.contract)
             : open_error(code, request.name);
}

bool TopicOpener::advance_feed(Time now, PendingOpen& pending) {
  Feed& feed = *pending.feed;
  const TopicRecord* carrier = core_.domains().carrier(pending.name);
  if ((pending.creates_no_topic && !carrier) || awaits_discovery(now, pending, carrier)) return false;
  if (!carrier && resolves_partitions(pending) && known_partitions(core_, pending.name).split) {
    pending.creates_no_topic = true;  // other feeds read the partitions
    return false;
  }
  if (is_missing_group(pending)) {
    if (awaits_group(now, pending)) return false;
    const bool is_cut_off = core_.is_out_of_touch(now);
    const bool is_absent = (!is_cut_off && pending.lookup != LookupState::undecided) ||
                           !core_.directory().lives(pending.name).empty();
    reject_feed(feed, is_absent ? no_group_error(pending.name)
                                : unknown_name_error(
                                      pending.name, is_cut_off ? LookupState::out_of_touch : pending.lookup));
    return true;
  }
  if (awaits_contact(now, pending, carrier)) return false;
  if (feed.optimistic() && !(carrier && carrier->contract.order == Order::total)) {
    reject_feed(feed, optimistic_order_error(pending.name, carrier));
    return true;
  }

  Taking taking;
  std::optional<Predicate> domain_filter;  // taking.interest may point into this
  if (feed.predicate()) taking.interest = feed.predicate()->text();
  if (carrier && carrier->name != pending.name) {
    domain_filter = topic_interest(pending.name, feed.predicate());
    taking.interest = domain_filter->text();
  }
  taking.order = feed.order();
  taking.from_first_event = pending.from_first_event;

  const auto tag = core_.open_topic(now, pending.name, std::nullopt, Use::subscribe, taking);
  if (!tag && (is_transient_open_error(tag.error()) || awaits_room(now, pending, tag.error()))) return false;
  if (tag)
    attach_feed(now, feed, *tag);
  else
    reject_feed(feed, subscribe_error(tag.error(), feed.subscription()));
  return true;
}

// An implicit topic has no history, and only the overlay can say whether the name is a disk topic.
bool TopicOpener::awaits_contact(Time now, PendingOpen& pending, const TopicRecord* carrier) {
  const SubscriptionState& subscription = pending.feed->subscription();
  const bool wants_last_values = subscription.options().from.kind() == Start::Kind::last;
  const bool needs_replicas = subscription.durable() || (subscription.reads_past() && !wants_last_values);
  if (!needs_replicas || (carrier && !carrier->implicit) || !core_.is_out_of_touch(now)) return false;
  if (std::exchange(pending.has_told_wait, true)) return true;
  Status status;
  status.kind = Status::Kind::no_quorum;
  status.topic = pending.name;
  status.detail = "this peer is out of touch with its overlay, and waits for the contract of " + pending.name;
  dispatcher_.notify(*pending.feed, std::move(status));
  return true;
}

bool TopicOpener::awaits_discovery(Time now, PendingOpen& pending, const TopicRecord* carrier) {
  // The questions of an offline leaf go to its next parent.
  if (core_.is_offline(now) && core_.self().is_leaf())
    static_cast<void>(ask_neighbours(now, pending, carrier));
  if (now >= pending.discovery_deadline || core_.is_offline(now)) return false;
  // A record from the data folder names no members until the peer has met a neighbour.
  const bool usable = carrier && (!carrier->contacts.empty() || !carrier->replicas.empty());
  const bool certain = carrier && !may_have_other_carrier(pending, *carrier);
  const auto awaits_lookup = [&] { return ask_neighbours(now, pending, carrier) == LookupState::pending; };
  // A declaration or a removal must not rest on a record that a neighbour has already removed.
  const bool changes =
      certain && pending.request &&
      (pending.request->removes || (pending.request->contract && !handles_.find(carrier->tag)));
  if (usable && certain) return changes && awaits_lookup();
  // In a busy overlay some record is always on its way. After the first comparison, the lookup is enough.
  compared_once_ = compared_once_ || core_.directory().compared();
  const bool settled = core_.settled() || (compared_once_ && core_.joined());
  if (!settled && now < pending.queued_at + core_.settle_within()) return true;
  if (certain) return changes && awaits_lookup();
  // A known topic without a carrier is in a domain whose record has not arrived yet.
  if (!carrier && core_.directory().find(pending.name)) return true;
  return awaits_lookup();
}

// A declaration may hide partitions or contradict another one, so an implicit topic of the name proves
// nothing.
LookupState TopicOpener::lookup_for_request(Time now, PendingOpen& pending) {
  const TopicRecord* carrier = core_.domains().carrier(pending.name);
  if (carrier ? !carrier->implicit || !pending.request->contract
              : resolves_partitions(pending) && known_partitions(core_, pending.name).split)
    return LookupState::answered;
  // The record of its domain is still on its way.
  if (!carrier && core_.directory().find(pending.name)) return LookupState::pending;
  return ask_neighbours(now, pending, carrier);
}

bool TopicOpener::resolves_partitions(const PendingOpen& pending) {
  if (!pending.request) return pending.feed->subscription().options().all_partitions;
  return pending.request->resolves || (pending.request->contract && !pending.name.starts_with("boato/"));
}

// The two questions travel together. They are asked again when a peer that was out of touch has other links.
LookupState TopicOpener::ask_neighbours(Time now, PendingOpen& pending, const TopicRecord* carrier) {
  const bool may_know_more =
      std::exchange(pending.links_asked, core_.links().revision()) != core_.links().revision() ||
      !core_.is_out_of_touch(now);
  const auto ask = [&](LookupState& state, const std::string& name) {
    if (state == LookupState::pending || (state == LookupState::out_of_touch && may_know_more))
      state = core_.ask_about(now, name, pending.queued_at);
  };
  ask(pending.lookup, pending.name);
  const std::string first = pending.name + "/0";
  if ((carrier && !carrier->implicit) || !resolves_partitions(pending) || !is_topic_name(first))
    return pending.lookup;
  ask(pending.partition_lookup, first);
  const bool has_partition_answer = pending.partition_lookup == LookupState::answered;
  return pending.lookup == LookupState::pending || has_partition_answer ? pending.lookup
                                                                        : pending.partition_lookup;
}

// A leaf has only the records that it asks for. Offline, it needs all partitions to place a key.
void TopicOpener::watch_other_partitions(Time now, const std::string& name) {
  const TopicRecord* record = core_.self().is_leaf() ? core_.directory().find(name) : nullptr;
  const std::size_t slash = name.rfind('/');
  if (!record || slash == std::string::npos) return;
  for (std::uint32_t index = PartitionLayout::count_in(record->contract); index-- > 0;)
    if (const std::string other = name.substr(0, slash + 1) + std::to_string(index);
        !core_.directory().find(other))
      static_cast<void>(core_.ask_about(now, other));
}

// A name that is not declared itself gives way to a record that may still be on its way. The peer asks before
// a declaration, and before its first use of the carrier. Later names under a prefix topic cost no question.
bool TopicOpener::may_have_other_carrier(const PendingOpen& pending, const TopicRecord& carrier) const {
  if (!carrier.implicit && !core_.domains().prefix_of(pending.name)) return false;
  if (pending.request)
    return pending.request->contract || pending.request->removes || !handles_.find(carrier.tag);
  // A live subscription to an implicit topic moves later without a loss.
  if (carrier.implicit) return pending.feed->subscription().reads_past();
  return !subscriptions_.find_route(carrier.tag);
}

// The peer may not have noticed yet that it is offline.
bool TopicOpener::outbox_stands_in(Time now, const PendingOpen& pending) {
  return pending.peer->disk_outbox.takes(pending.handle->contract()) &&
         now >= std::min(pending.discovery_deadline, pending.queued_at + std::chrono::seconds{3});
}

// The name may be a disk topic, whose publisher relies on the outbox. A topic in memory would lose its
// events.
bool TopicOpener::lacks_contract(Time now, const std::string& name) const {
  return core_.self().is_leaf() && (core_.self().flags & wire::flag_outbox) != 0 &&
         (!core_.links().parent() || core_.is_out_of_touch(now)) && !core_.domains().carrier(name) &&
         !name.starts_with("boato/") && !name.starts_with("mqtt/") &&
         std::ranges::none_of(subscriptions_.feeds(), [&](const auto& feed) {
           return pattern_takes(feed->subscription().pattern(), name);
         });
}

bool TopicOpener::is_missing_group(const PendingOpen& pending) const {
  if (!is_group_topic(pending.name)) return false;
  const TopicRecord* record = core_.directory().find(pending.name);
  return !record || record->implicit;
}

// The record of a new group may still be on its way. A destroyed group is reported at once.
bool TopicOpener::awaits_group(Time now, const PendingOpen& pending) const {
  return now < pending.queued_at + std::chrono::seconds{1} && core_.directory().lives(pending.name).empty();
}

void TopicOpener::close_group_feed(Feed& feed) {
  Status status;
  status.kind = Status::Kind::closed;
  status.detail = "the group " + feed.subscription().pattern().substr(group_topics.size()) + " was destroyed";
  const Error error{Errc::closed, status.detail};
  dispatcher_.notify(feed, std::move(status));
  if (feed.subscription().polled()) reject_feed(feed, error);
}

// Idle topics are released within a few seconds when the peer is full.
bool TopicOpener::awaits_room(Time now, const PendingOpen& pending, Errc code) const {
  constexpr Duration room_within = std::chrono::seconds{6};
  return code == Errc::too_large && core_.topics_full() &&
         now < std::min(pending.deadline, pending.queued_at + room_within) && handles_.has_unused();
}

void TopicOpener::reroute(Time now) {
  prefixes_.move_handles(now);
  for (const auto& feed : subscriptions_.feeds()) {
    if (feed->wildcard() || !feed->opened) continue;
    prefixes_.follow_shadowed(now, *feed);
    const std::string& name = feed->subscription().pattern();
    const TopicRecord* carrier = core_.domains().carrier(name);
    if (!carrier || carrier->tag == feed->topic) continue;
    const TopicRecord* former = core_.directory().find(feed->topic);
    const bool waited =
        former && carrier->created_us >= former->created_us && !feed->subscription().reads_past();
    reopen(now, *feed, carrier->name + " was declared: its contract applies to " + name + " from here on");
    pending_.back().from_first_event = waited;
    pending_.back().lookup = LookupState::answered;
  }
  subscriptions_.remove_unused_routes();
}

// The route of a topic in a domain has the carrier's name.
const TopicOpener::Route& TopicOpener::ensure_route(TopicTag tag, const std::string& name) {
  const TopicRecord* carrier = core_.directory().find(tag);
  return subscriptions_.ensure_route(tag, carrier ? carrier->name : name);
}

void TopicOpener::attach_feed(Time now, Feed& feed, TopicTag tag) {
  const std::string& name = feed.subscription().pattern();
  prefixes_.follow_shadowed(now, feed);
  watch_other_partitions(now, name);
  const TopicRecord* record = core_.domains().prefix_of(name) ? nullptr : core_.directory().find(name);
  const Route& route = ensure_route(tag, name);
  feed.opened = true;
  feed.opened_blind = core_.is_out_of_touch(now);
  feed.topic = tag;
  feed.named = record ? record->tag : tag;
  subscriptions_.attach(tag, feed);
  if (!feed.subscription().reads_past() || last_values_.start(feed)) return;
  if (const auto opened = history_.open_reader(now, route, feed); !opened) {
    Status status;
    status.kind = Status::Kind::topic_refused;
    status.topic = name;
    status.detail = opened.error().detail;
    dispatcher_.notify(feed, std::move(status));
  }
}

void TopicOpener::reject_feed(Feed& feed, Error error) {
  feed.subscription().refuse(feed.subscription().pattern(), std::move(error));
  dispatcher_.mark_for_wake(feed);
}

// The core returns `not_allowed` for several causes. This function finds the one that applies.
Error TopicOpener::subscribe_error(Errc code, const SubscriptionState& subscription) const {
  const std::string& name = subscription.pattern();
  if (code == Errc::too_large) return limit_error(name, !core_.topics_full());
  if (code != Errc::not_allowed) return open_error(code, name);
  const TopicRecord* carrier = core_.domains().carrier(name);
  if (carrier && !carrier->understood()) return later_release_error(name);
  const Order provided = carrier ? carrier->contract.order : Contract{}.order;
  const Order requested = subscription.order().value_or(provided);
  if (!gives(provided, requested)) return order_error(name, provided, requested);
  return open_error(code, name);
}

void TopicOpener::leave_domain_topic(Time now, TopicTag own_tag, const std::string& reason) {
  handles_.remove_from_domain(own_tag);
  for (const auto& feed : subscriptions_.feeds())
    if (!feed->wildcard() && feed->opened && feed->named == own_tag) reopen(now, *feed, reason);
}

void TopicOpener::reopen(Time now, Feed& feed, const std::string& reason) {
  Status status;
  status.kind = Status::Kind::topic_refused;
  status.detail = reason;
  dispatcher_.notify(feed, std::move(status));
  history_.close_reader(now, feed);
  if (feed.topic == feed.shadowed)
    subscriptions_.cancel_ready_wait(feed, feed.topic);
  else
    subscriptions_.detach(feed.topic, feed);
  feed.opened = false;
  core_.close_topic(now, feed.topic, Use::subscribe, feed.order());
  open_for_feed(now, feed);
}

}  // namespace boato
