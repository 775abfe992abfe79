// SPDX-License-Identifier: Apache-2.0
#include "overlay/core/topics/topic_manager.hpp"

#include "overlay/base/system_topics.hpp"
#include "overlay/base/text.hpp"
#include "overlay/core/base/mutants.hpp"
#include "overlay/core/base/topic_state.hpp"
#include "overlay/interest/predicate.hpp"
#include "overlay/roster/roster_machine.hpp"

#include <algorithm>

namespace boato {
namespace {

constexpr std::size_t closed_contexts_max = 256;

}  // namespace

std::string reason_of_declaration(const TopicRecord& declared) {
  return declared.name + " was declared: its new contract applies from here on";
}

bool TopicManager::is_supported(const Contract& c) {
  const std::size_t voters = std::min<std::size_t>(c.replicas - (c.replicas + 1) % 2, wire::voters_max);
  return DeliveryQueue::offers(c.order) &&
         (!wire::has_replicas(c) || c.reliability != Reliability::unreliable) &&
         (c.hold != Hold::cursors || (c.durability == Durability::disk && !wire::is_decided(c))) &&
         (c.hold != Hold::checkpoint || (wire::is_total(c.order) && !wire::is_unsigned(c))) &&
         (c.sequencer == Sequencer::decentralised || wire::is_total(c.order)) && c.domain.empty() &&
         c.min_replicas <= (wire::has_replicas(c) ? voters : 0);
}

bool TopicManager::would_create_replicas(std::string_view name, const Contract& contract,
                                         const Taking& taking) const {
  const TopicRecord* known = peer_.directory.find(name);
  if (!wire::has_replicas(contract) || !wire::is_contract(contract) || !is_supported(contract) ||
      (known && !known->implicit) || (topics_.full() && !(known && topics_.find(known->tag))))
    return false;
  const auto domain = peer_.domains.of(name, contract);
  return domain && domain->empty() && Predicate::parse(taking.interest) &&
         (!taking.order || gives(contract.order, *taking.order));
}

// The events of a topic in a domain travel in the domain's own topic, the carrier.
Result<TopicTag, Errc> TopicManager::open(Time now, std::string_view name,
                                          const std::optional<Contract>& contract, Use use,
                                          const Taking& taking) {
  if (contract && !contract->domain.empty() && BOATO_MUTANT(mutant::domain_topics_ordered_separately)) {
    Contract separate = *contract;
    separate.domain.clear();
    return open_carrier(now, name, separate, use, taking);
  }
  const auto domain = peer_.domains.of(name, contract);
  if (!domain) return domain.error();
  if (domain->empty()) return open_carrier(now, name, contract, use, taking);
  if (has_wildcard(*domain)) return open_carrier(now, *domain, std::nullopt, use, taking);
  Contract in_domain;
  in_domain.domain = *domain;
  const auto record = peer_.directory.declare(now, name, in_domain, peer_.active_links(), {}, peer_.fx);
  if (!record) return record.error();
  return open_carrier(now, *domain, std::nullopt, use, taking);
}

Result<TopicTag, Errc> TopicManager::open_carrier(Time now, std::string_view name,
                                                  const std::optional<Contract>& contract, Use use,
                                                  const Taking& taking) {
  const auto wanted = Predicate::parse(taking.interest);
  if (!wanted) return Errc::bad_predicate;
  if (contract && !is_supported(*contract)) return Errc::not_allowed;
  const TopicRecord* known = peer_.directory.find(name);
  const Order order = (known && !known->implicit ? known->contract : contract.value_or(Contract{})).order;
  if (taking.order && !gives(order, *taking.order)) return Errc::not_allowed;
  if (topics_.full() && !(known && topics_.find(known->tag))) return Errc::too_large;
  // A new implicit topic spreads together with its first contact. Pattern subscribers that got the record
  // without one would each begin a roster of their own.
  const bool is_new_name = !known && !contract;
  const auto declared = peer_.directory.declare(
      now, name, contract, is_new_name ? Directory::Active{} : peer_.active_links(),
      [&](const TopicId& id) { return replicas_.placer().choose_first(now, id, name, *contract); }, peer_.fx);
  if (!declared) return declared.error();
  const TopicRecord& record = **declared;
  if (!record.understood() || !is_supported(record.contract)) return Errc::not_allowed;
  TopicState* topic = topics_.edit(record.tag);
  if (!topic) topic = &instantiate(now, record);
  const TopicTag tag = topic->tag;
  if (use == Use::subscribe && !topic->uses.delivers()) RosterDriver::reset_interest(*topic, *wanted);
  if (taking.from_first_event && !topic->wants_events()) topic->multicast.want_history();
  topic->uses.add(use, taking.order);
  if (is_new_name) {
    topic->multicast.on_created(now);
    peer_.directory.hold_back(tag);
  }
  apply_uses(now, *topic);
  if (is_new_name) peer_.directory.spread_held_back(now, peer_.active_links(), peer_.fx);
  return tag;
}

bool TopicManager::close(Time now, TopicTag tag, Use use, std::optional<Order> order) {
  TopicState* topic = topics_.edit(tag);
  if (!topic || !topic->uses.remove(use, order)) return false;
  apply_uses(now, *topic);
  return true;
}

TopicState* TopicManager::ensure_open(Time now, const TopicRecord& record, const PeerId& cause) {
  if (TopicState* topic = topics_.edit(record.tag)) return topic;
  if (!record.understood()) return nullptr;
  if (!topics_.full()) return &instantiate(now, record);
  peer_.fx.count(Counter::directory_refused);
  peer_.fx.drop(DropReason::directory_full, record.tag, cause);
  return nullptr;
}

TopicState& TopicManager::instantiate(Time now, const TopicRecord& record) {
  channels_.delete_unsigned_log(record);
  TopicState& topic = topics_.insert(now, record, nullptr);
  if (topic.replication) replicas_.open_log(now, topic, record);
  const auto context = std::ranges::find(closed_contexts_, record.tag, &ClosedContext::topic);
  if (context != closed_contexts_.end()) {
    if (!record.replaces_log(context->log)) topic.delivery.restore(now, std::move(context->heads));
    closed_contexts_.erase(context);
  }
  former_positions_.resume(now, topic, peer_.fx);
  if (wire::is_decided(record.contract)) {
    channels_.open(now, topic, record);
    channels_.continue_own_stream(now, topic);
  }
  return topic;
}

void TopicManager::start_own_stream_after(Time now, TopicState& topic, Seq last) {
  const StreamKey own{peer_.self.id, peer_.self.incarnation};
  const auto place = topic.streams.find_or_add(now, own, StreamSet::Room::reserved);
  if (place.found == StreamSet::Found::known || place.found == StreamSet::Found::added) {
    topic.streams.skip(now, place.index, last);
    topic.delivery.start_at(place.index, last, peer_.fx);
  }
  topic.own_stream.continue_after(last);
  if (topic.replication) topic.replication->settling.start_after(last);
  if (topic.replica()) replicas_.start_stream_after(topic, own, last);
}

// All peers release an expired record within seconds, so a pattern subscriber need not tell them that it
// leaves. If the topic goes on after all, its record returns and the pattern joins again.
void TopicManager::destroy_expired(Time now, TopicState& topic) {
  // A leaf cannot renew the lease, so its search for missing events ends here.
  if (topic.uses.delivers() && topic.misses_events())
    topic.multicast.report_unproven(now, LossCause::publisher_gone, peer_.fx);
  if (topic.uses.matched() && topic.own_stream.empty() && !topic.roster().has_sponsor()) topic.role.leave();
  destroy(now, topic);
}

void TopicManager::destroy(Time now, TopicState& topic) {
  stream_ends_.note(now, topic.tag, topic.own_stream.last());
  if (const TopicRecord* record = peer_.directory.find(topic.name); !record || record->tag != topic.tag)
    former_positions_.note(topic);
  if (topic.ordering) channels_.close(topic);
  if (topic.role.joined()) rosters_.leave(now, topic);
  if (auto heads = topic.delivery.take_heads(); heads && !heads->empty()) {
    if (closed_contexts_.size() >= closed_contexts_max) closed_contexts_.erase(closed_contexts_.begin());
    closed_contexts_.push_back(
        {topic.tag, topic.replication ? topic.replication->founding : Digest{}, std::move(*heads)});
  }
  storage_.release(topic);
  topics_.erase(topic);
}

void TopicManager::leave_all(Time now) {
  for (const auto& open : topics_.all()) {
    TopicState& topic = topics_.edit(*open);
    topic.uses.clear();
    topic.readers.remove_all();
    if (!topic.role.joined()) continue;
    rosters_.leave(now, topic);
    if (TotalOrder* total = topic.delivery.total()) total->end();
    // Events that wait behind a hole would otherwise be delivered when the wait times out.
    topic.streams.each([&](StreamIndex index, const Stream&) { topic.delivery.forget(index); });
    topic.role.leave();
  }
}

void TopicManager::apply_uses(Time now, TopicState& topic) {
  if (!topic.in_use()) return destroy(now, topic);
  if (peer_.leaving) return;  // a roster that was left cannot be joined again
  update_orders(topic);
  // A guest must be in the roster to receive events or sequence numbers, or to address a group.
  const bool guest = (peer_.self.flags & wire::flag_guest) != 0;
  topic.role.set_outside(guest && !peer_.self.is_leaf() && !topic.wants_events() && !topic.ordering &&
                         !is_group_topic(topic.name) && !topic.role.needs_roster());
  if (topic.replication) {
    if (topic.uses.publishes() || topic.replica() || topic.multicast.wants_history() ||
        !topic.readers.empty())
      topic.replication->links.start(now);
    else
      topic.replication->links.stop();
  }
  update_delivery(topic);
  if (topic.ordering) {
    channels_.start(now, topic);
    topic.ordering->poll.review(now);
  }
  rosters_.list_if_source(now, topic);
  if (topic.role.outside())
    rosters_.find_entry(now, topic);
  else if (!topic.role.joined())
    rosters_.join(now, topic);
  else if (topic.wants_events() != topic.multicast.receiving())
    update_role(now, topic);
  else if (topic.takes_all() && !topic.is_channel())
    rosters_.announce_interest(now, topic);  // a replica gets every event, but targeting needs its interest
  delivery_.notify_ready(now, topic);
}

// Delivers the topic's events in every order that a subscriber has requested.
void TopicManager::update_orders(TopicState& topic) {
  OrderSet orders = patterns_.orders_for(topic);
  for (std::size_t i = 0; i < UseCounts::order_count; ++i)
    if (const auto order = static_cast<Order>(i);
        topic.uses.requests(order) && gives(topic.contract().order, order))
      orders.add(served_as(topic.contract().order, order));
  topic.delivery.serve(orders, peer_.fx);
}

// Discards the events that wait for an ended subscription. A replica receives events all the time, so its
// first subscriber starts behind the newest one.
void TopicManager::update_delivery(TopicState& topic) {
  const bool was_subscribed = topic.progress.set_subscribed(topic.uses.delivers());
  if (topic.role.joined() && topic.uses.delivers() != was_subscribed &&
      (topic.takes_all() || was_subscribed)) {
    topic.streams.each([&](StreamIndex index, const Stream&) { topic.delivery.forget(index); });
    if (!topic.starts_at_first_number())
      topic.streams.each(
          [&](StreamIndex index, const Stream& s) { topic.delivery.start_at(index, s.highest(), peer_.fx); });
    topic.progress.repeat_ready();
  }
  if (topic.uses.delivers() && !was_subscribed && topic.own_stream.held_back() > topic.own_stream.last())
    if (const auto own = topic.streams.find(topic.multicast.own_tag()))
      topic.delivery.start_at(*own, topic.own_stream.held_back(), peer_.fx);
  if (TotalOrder* total = topic.delivery.total(); total && !topic.uses.delivers()) {
    total->end();
    if (topic.role.joined()) topic.multicast.want_history(false);
  }
}

// A member changes from publishing only to receiving, or back.
void TopicManager::update_role(Time now, TopicState& topic) {
  rosters_.renew_own_entry(now, topic);
  topic.multicast.on_own_entry_changed(now);
  rosters_.apply_roster_changes(now, topic);
  topic.progress.repeat_ready();  // `ready` means more for a subscriber than for a publisher
  if (!topic.wants_events()) return topic.multicast.stop_receiving();

  if (!topic.starts_at_first_number())  // That includes the peer's own earlier events.
    topic.streams.each(
        [&](StreamIndex index, const Stream& s) { topic.delivery.start_at(index, s.frontier(), peer_.fx); });
  // Multicast asks for the start positions when the roster is ready.
  if (!topic.roster().ready()) return topic.multicast.begin_receiving(now);
  topic.multicast.request_start(now, std::nullopt, peer_.fx);
}

Result<bool, Errc> TopicManager::subscribe_pattern(Time now, std::string_view pattern,
                                                   std::optional<Order> order) {
  const auto added = patterns_.add(now, pattern, order);
  if (!added || !*added) return added;
  rosters_.set_patterns(patterns_.texts(wire::entry_patterns_max));
  std::vector<TopicTag> matching;
  peer_.directory.each([&](const TopicRecord& record) {
    if (pattern_reaches(pattern, record.name)) matching.push_back(record.tag);
  });
  for (const TopicTag tag : matching)
    if (const TopicRecord* record = peer_.directory.find(tag)) match_patterns(now, *record);
  for (const auto& topic : topics_.all())
    if (!topic->is_channel() && peer_.domains.has(topic->name)) update_orders(topics_.edit(*topic));
  return true;
}

bool TopicManager::unsubscribe_pattern(Time now, std::string_view pattern, std::optional<Order> order) {
  if (!patterns_.remove(pattern, order)) return false;
  rosters_.set_patterns(patterns_.texts(wire::entry_patterns_max));
  std::vector<TopicTag> matched;
  for (const auto& topic : topics_.all())
    if (topic->uses.matched()) matched.push_back(topic->tag);
  for (const TopicTag tag : matched) {
    TopicState* topic = topics_.edit(tag);
    if (!topic) continue;
    if (patterns_.wants(*topic)) {
      update_orders(*topic);
    } else {
      topic->uses.set_matched(false);
      apply_uses(now, *topic);
    }
  }
  return true;
}

// The records of a domain's topics may arrive before the record of their carrier.
void TopicManager::on_new_record(Time now, const TopicRecord& record) {
  peer_.domains.learn(record);
  if (peer_.domains.enclosing(record.name))
    peer_.fx.tell({TopicNotice::Kind::rerouted, record.tag, record.creator, 0, record.name});
  if (patterns_.empty()) return;
  match_patterns(now, record, now);
  std::vector<TopicTag> carried;
  peer_.domains.each_in(record.name, [&](const TopicRecord& other) { carried.push_back(other.tag); });
  for (const TopicTag tag : carried)
    if (const TopicRecord* other = peer_.directory.find(tag)) match_patterns(now, *other, now);
}

void TopicManager::retry_patterns(Time now) {
  if (!patterns_lacked_room_ || topics_.full()) return;
  std::erase_if(unmatched_, [&](const auto& entry) { return !peer_.directory.find(entry.first); });
  std::vector<TopicTag> closed;
  peer_.directory.each([&](const TopicRecord& record) {
    const TopicRecord* carrier = peer_.domains.carrier(record);
    const TopicState* topic = carrier ? topics_.find(carrier->tag) : nullptr;
    if (!topic || !topic->uses.matched()) closed.push_back(record.tag);
  });
  for (const TopicTag tag : closed) {
    if (topics_.full()) return;
    if (const TopicRecord* record = peer_.directory.find(tag)) match_patterns(now, *record);
  }
  patterns_lacked_room_ = false;
  unmatched_.clear();
}

// Opens the carrier of a topic that a pattern matches. All patterns together count as one use.
void TopicManager::match_patterns(Time now, const TopicRecord& named, std::optional<Time> arrived) {
  if (const auto waited = unmatched_.extract(named.tag)) arrived = waited.mapped();
  const TopicRecord* carrier = peer_.domains.carrier(named);
  if (!carrier) return;
  const PatternSet::Match match = patterns_.match(now, named, carrier->contract.order, arrived);
  if (match.order_too_weak) peer_.fx.tell({TopicNotice::Kind::unordered, carrier->tag, {}, 0, named.name});
  if (!match.wanted) return;
  if (!carrier->understood() || !is_supported(carrier->contract))
    return peer_.fx.tell({TopicNotice::Kind::unsupported, carrier->tag, {}, 0, named.name});
  TopicState* topic = ensure_open(now, *carrier, carrier->creator);
  patterns_lacked_room_ |= !topic;
  if (!topic && arrived) unmatched_[named.tag] = *arrived;
  if (!topic) return peer_.fx.tell({TopicNotice::Kind::over_limit, carrier->tag, {}, 0, named.name});
  // The notice repeats for each topic of a domain, because each may match another subscription.
  if (!topic->uses.matched() || &named != carrier)
    peer_.fx.tell({TopicNotice::Kind::opened, topic->tag, {}, 0, topic->name});
  if (topic->uses.matched()) return update_orders(*topic);
  if (former_positions_.forget(topic->tag) && arrived && !topic->uses.delivers())
    peer_.fx.tell(
        {TopicNotice::Kind::moved, topic->tag, carrier->creator, 1, reason_of_declaration(*carrier)});
  if (match.owed_since != never && !topic->wants_events()) {
    topic->multicast.want_history(true, match.owed_since);
    absences_.on_matched(now, *topic, match.owed_since);
  }
  topic->uses.set_matched(true);
  apply_uses(now, *topic);
}

}  // namespace boato
