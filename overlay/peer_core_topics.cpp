// SPDX-License-Identifier: Apache-2.0
// Topics of one peer: opening, publishing, and what the machines of a topic tell each other.
#include "overlay/base/text.hpp"
#include "overlay/interest/predicate.hpp"
#include "overlay/peer_core.hpp"
#include "overlay/topic_state.hpp"
#include "overlay/wire/contract.hpp"
#include "overlay/wire/records.hpp"

#include <algorithm>

namespace boato {
namespace {

std::size_t readers_in(const Contract& contract, Order asked) {
  return static_cast<std::size_t>(served_as(contract.order, asked));
}

}  // namespace

// What this version keeps; another contract is refused at once, never weakened in silence.
bool PeerCore::offered(const Contract& c) {
  return DeliveryQueue::offers(c.order) &&
         (!wire::has_replicas(c) || c.reliability != Reliability::unreliable) &&
         (c.hold == Hold::none || (c.durability == Durability::disk && !wire::is_decided(c))) &&
         (c.sequencer == Sequencer::decentralised || wire::is_total(c.order)) && c.domain.empty();
}

TopicState* PeerCore::find(TopicTag tag) const {
  const auto at = std::ranges::lower_bound(topics_, tag, {}, [](const auto& t) { return t->tag; });
  return at != topics_.end() && (*at)->tag == tag ? at->get() : nullptr;
}

TopicState& PeerCore::insert(const TopicRecord& record, TopicState* numbered) {
  const auto at = std::ranges::lower_bound(topics_, record.tag, {}, [](const auto& t) { return t->tag; });
  TopicSlot slot{slots_};
  if (free_slots_.empty()) {
    ++slots_;
  } else {
    slot = free_slots_.back();
    free_slots_.pop_back();
  }
  const TopicState::World world{config_, self_, links_, records_, slabs_, cache_, casts_, holds_};
  return **topics_.insert(at,
                          std::make_unique<TopicState>(world, record, slot, rng_.fork("topic"), numbered));
}

TopicState& PeerCore::open(Time now, const TopicRecord& record) {
  TopicState& topic = insert(record, nullptr);
  if (topic.replication) begin_holding(now, topic, record);
  const auto past = std::ranges::find(past_, record.tag, &std::pair<TopicTag, Heads>::first);
  if (past != past_.end()) {
    topic.delivery.restore(now, std::move(past->second));
    past_.erase(past);
  }
  if (wire::is_decided(record.contract)) open_ordering(now, topic, record);
  return topic;
}

Result<TopicTag, Errc> PeerCore::open_carrier(Time now, std::string_view name,
                                              const std::optional<Contract>& contract, Use what,
                                              const Taking& taking) {
  const auto wanted = Predicate::parse(taking.interest);
  if (!wanted) return Errc::bad_predicate;
  if (contract && !offered(*contract)) return Errc::not_allowed;
  const TopicRecord* known = directory_.find(name);
  const Order declared = (known ? known->contract : contract.value_or(Contract{})).order;
  if (taking.order && !gives(declared, *taking.order)) return Errc::not_allowed;
  const auto record = directory_.declare(
      now, name, contract, active_links(), [&](const TopicId& id) { return choose(id, *contract); }, fx_);
  if (!record) return record.error();
  if (!offered((*record)->contract)) return Errc::not_allowed;
  TopicState* topic = find((*record)->tag);
  if (taking.from_beginning && !may_replay(**record, topic)) return Errc::not_allowed;
  if (!topic && topics_.size() >= config_.topics_max) return Errc::too_large;
  if (!topic) topic = &open(now, **record);
  const TopicTag tag = topic->tag;
  if (what == Use::subscribe && !topic->delivers()) {
    topic->interest = topic->announced = entry_text(*wanted);
    topic->narrow_at = never;
  }
  if (taking.from_beginning) {
    topic->multicast.want_early();
    topic->replay.emplace(TopicState::Replay{taking.last});
    if (topic->started && !topic->replica()) reopen_channel(now, *topic, **record);
  }
  ++(what == Use::subscribe ? topic->subscribers : topic->publishers);
  if (taking.order) ++topic->readers[readers_in(topic->contract, *taking.order)];
  use(now, *topic);
  settle(now);
  return tag;
}

// A total order can be read from its beginning by a peer that takes no events yet: numbers say what is new.
bool PeerCore::may_replay(const TopicRecord& record, const TopicState* topic) {
  return wire::is_total(record.contract.order) && (!topic || !topic->delivers());
}

void PeerCore::close_topic(Time now, TopicTag tag, Use what, std::optional<Order> order) {
  TopicState* topic = find(tag);
  if (!topic) return;
  std::uint32_t& uses = what == Use::subscribe ? topic->subscribers : topic->publishers;
  if (uses == 0) return;
  --uses;
  if (order) --topic->readers[readers_in(topic->contract, *order)];
  use(now, *topic);
  settle(now);
}

// Follows what the application wants of the topic: nothing, publishing only, or events.
void PeerCore::use(Time now, TopicState& topic) {
  if (!topic.in_use()) return end(now, topic);
  serve(topic);
  const bool guest = (self_.flags & wire::flag_guest) != 0;
  topic.outside = guest && !topic.wants_events() && !topic.ordering;  // numbers go to members
  const OwnEntry own = own_entry(topic);
  if (topic.replication) {
    if (topic.publishers > 0 || topic.replica() || topic.multicast.wants_early() || !topic.readings.empty() ||
        !topic.number_readers.empty())
      topic.replication->links.start(now);
    else
      topic.replication->links.stop();
  }
  // Who goes on taking events for itself begins anew with the next subscription; and what is held back for
  // one that has ended is not handed out any more.
  if (topic.started && topic.delivers() != topic.delivering && (topic.replica() || topic.delivering)) {
    topic.streams.each([&](StreamIndex index, const Stream&) { topic.delivery.forget(index); });
    if (!topic.replays())
      topic.streams.each(
          [&](StreamIndex index, const Stream& s) { topic.delivery.start_at(index, s.highest(), fx_); });
    topic.told_ready = false;
  }
  topic.delivering = topic.delivers();
  if (TotalOrder* total = topic.delivery.total(); total && !topic.delivers()) {
    total->end();
    if (topic.started) topic.multicast.want_early(false);
  }
  if (topic.ordering) start_channel(now, topic);
  if (topic.outside) {
    care_outside(now, topic);
  } else if (!topic.started) {
    topic.started = true;
    if (topic.replica())
      topic.multicast.take_all(now);
    else if (topic.wants_events())
      topic.multicast.expect_events(now);
    std::vector<Bytes> contacts;
    if (const TopicRecord* record = directory_.find(topic.tag))
      for (const TopicContact& contact : record->contacts) contacts.emplace_back(contact.statement);
    topic.roster.start(now, own, contacts, fx_);
    topic.multicast.on_interest(now);
    follow_roster(now, topic);
  } else if (topic.wants_events() != topic.multicast.taking()) {
    topic.roster.set_own(now, own, fx_);
    topic.multicast.on_interest(now);
    follow_roster(now, topic);
    topic.told_ready = false;  // being ready to publish is another thing than missing nothing
    if (topic.wants_events() && !topic.roster.ready()) {
      topic.multicast.expect_events(now);  // asks where to begin as soon as the roster stands
    } else if (topic.wants_events()) {
      if (!topic.replays())  // else what we published before is for us, too
        topic.streams.each(
            [&](StreamIndex index, const Stream& s) { topic.delivery.start_at(index, s.frontier(), fx_); });
      topic.multicast.take_events(now, std::nullopt, fx_);
    } else {
      topic.multicast.stop_taking();
    }
  } else if (topic.replica() && topic.own_roster) {
    announce(now, topic);  // it is sent everything anyway, but others ask who subscribes
  }
  tell_ready(now, topic);
  touch(now, topic);
}

void PeerCore::end(Time now, TopicState& topic) {
  if (topic.ordering) close_channel(topic);
  if (topic.started) {
    const Bytes goodbye = topic.roster.leave(now, fx_);
    if (!goodbye.empty()) directory_.withdraw_contact(now, topic.tag, goodbye, active_links(), fx_);
    topic.multicast.leave(fx_);
  }
  if (auto heads = topic.delivery.take_heads(); heads && !heads->empty()) {
    if (past_.size() >= past_max) past_.erase(past_.begin());
    past_.emplace_back(topic.tag, std::move(*heads));
  }
  drop(topic);
}

void PeerCore::drop(TopicState& topic) {
  if (topic.replica()) ram_.forget(topic.id);
  cache_.forget(topic.slot);
  free_slots_.push_back(topic.slot);
  std::erase_if(topics_, [&](const auto& t) { return t.get() == &topic; });
}

Result<void, Errc> PeerCore::remove_topic(Time now, std::string_view name) {
  const TopicRecord* record = directory_.find(name);
  if (!record) return Errc::no_such;
  bool carries = false;
  domains_.each_in(name, [&](const TopicRecord&) { carries = true; });
  if (carries) return Errc::conflict;
  const auto removed = directory_.remove(now, record->tag, active_links(), fx_);
  settle(now);
  return removed;
}

bool PeerCore::publish(Time now, TopicTag tag, wire::BatchBuilder& batch, Seq first) {
  TopicState* topic = find(tag);
  if (!topic || (!topic->started && !topic->outside)) return false;
  const bool taken = publish_here(now, *topic, batch, first);
  settle(now);
  return taken;
}

bool PeerCore::publish_here(Time now, TopicState& topic, wire::BatchBuilder& batch, Seq first) {
  BOATO_CHECK(first == topic.next_own);
  const std::uint16_t count = batch.count();
  const StreamTag own = topic.multicast.own_tag();
  if (const auto causes = topic.delivery.causes(now, own); !causes.empty()) {
    const std::size_t before = batch.size();
    batch = namer_.name(batch, causes);
    fx_.count(Counter::cause_bytes, batch.size() - before);
  }
  const EventRef bytes = batch.finish({self_.crypto, self_.secret, &self_.network, &topic.id, self_.id,
                                       self_.incarnation, first, topic.multicast.divides()});
  const auto view = wire::parse_batch(bytes.bytes(), config_.multicast.payload_max);
  BOATO_CHECK(view.has_value());
  const Arrived* arrived = topic.multicast.publish(now, *view, bytes, membership_.mass_death(now), fx_);
  if (!arrived) {
    TopicState& whole = topic.numbers ? *topic.numbers : topic;
    fx_.tell({TopicNotice::Kind::refused, whole.tag, self_.id, 0,
              "another process has started with this peer's identity: give each its own data folder"});
    end(now, whole);
    return false;
  }
  topic.next_own = Seq{first.raw() + count};
  topic.delivery.published(now, own, view->last());
  if (topic.replication) topic.replication->settling.published(now, first, view->last(), bytes);
  if (topic.replica())
    topic.replication->holder->keep(now, topic.multicast.own_tag(), *view, bytes, journal_of(topic), fx_);
  fx_.count(Counter::events_published, count);
  deliver(now, topic, *arrived);
  touch(now, topic);
  return true;
}

void PeerCore::deliver(Time now, TopicState& topic, const Arrived& arrived) {
  if (arrived.closed) topic.delivery.forget(*arrived.closed);
  if (topic.numbers) return take_numbers(now, topic, arrived);
  const Stream& stream = topic.streams[arrived.stream];
  const Stream* partly = stream.sparse() && !topic.replica() ? &stream : nullptr;
  for (auto& reading : topic.readings)
    if (reading->takes())
      reading->reader.on_live(now, arrived.batch, arrived.bytes, arrived.hops, fx_, partly);
  if (!topic.delivers()) return;
  topic.delivered += arrived.fresh.events();
  topic.delivery.on_batch(now, {arrived.stream, &arrived.batch, &arrived.bytes, arrived.hops},
                          arrived.fresh.ranges(), fx_);
  hand_out(now, topic);
}

bool PeerCore::has_room(TopicTag tag) const {
  const TopicState* topic = find(tag);
  return topic && topic->multicast.caster().has_room() &&
         (!topic->replication || topic->replication->settling.has_room());
}

bool PeerCore::divides(TopicTag tag) const {
  const TopicState* topic = find(tag);
  return topic && topic->multicast.divides();
}

std::uint64_t PeerCore::untaken_events(TopicTag tag) const {
  const TopicState* topic = find(tag);
  if (topic && topic->replication) return topic->replication->settling.unsettled();
  return topic ? topic->multicast.untaken() : 0;
}

bool PeerCore::should_stay(Time now) const {
  return links_.size() > 0 && std::ranges::any_of(topics_, [&](const auto& topic) {
           const TopicRecord* record = directory_.find(topic->tag);
           return record && record->creator == self_.id && topic->next_own > Seq{1} &&
                  record->created_us + static_cast<std::uint64_t>(config_.stay_after_founding.count()) >
                      self_.wall_us(now);
         });
}

EventRef PeerCore::held(TopicTag tag, const StreamKey& stream, SeqRange range) const {
  const TopicState* topic = find(tag);
  if (!topic) return {};
  const auto index =
      topic->streams.find(wire::stream_tag(*self_.crypto, topic->id, stream.publisher, stream.incarnation));
  if (!index) return {};
  EventRef found;
  cache_.each(topic->slot, *index, range, [&](const CachedBatch& batch) {
    found = batch.bytes;
    return false;
  });
  return found;
}

// --- what machines tell each other

void PeerCore::follow_directory(Time now) {
  const std::vector<DirectoryChange> changes{directory_.changes().begin(), directory_.changes().end()};
  directory_.clear_changes();
  for (const DirectoryChange& change : changes) {
    const TopicRecord* record = directory_.find(change.topic);
    TopicState* topic = find(change.topic);
    switch (change.kind) {
      case DirectoryChange::Kind::added:
        if (record) follow_topic(now, *record);
        if (record) open_replica(now, *record);
        break;
      case DirectoryChange::Kind::contacts:
        if (!record || !topic) break;
        if (topic->outside) care_outside(now, *topic);
        if (!topic->started) break;
        for (const TopicContact& contact : record->contacts)
          topic->roster.on_contact(now, contact.statement, fx_);
        follow_roster(now, *topic);
        touch(now, *topic);
        break;
      case DirectoryChange::Kind::conflict_lost:
        fx_.count(Counter::directory_conflicts);
        if (record && topic && topic->contract == record->contract) {
          if (topic->replication) replace_replicas(now, *topic, *record);
          touch(now, *topic);
          break;
        }
        if (!topic) {
          tell_gone(now, change.topic, record);
          if (record) open_replica(now, *record);
          break;
        }
        fx_.tell({TopicNotice::Kind::refused, topic->tag, record ? record->creator : PeerId{}, 0,
                  "another declaration of " + topic->name + " is older: open it again with its contract"});
        end(now, *topic);
        if (record) open_replica(now, *record);
        if (record) follow_topic(now, *record);  // who subscribed by pattern follows the one that won
        break;
      case DirectoryChange::Kind::replicas:
        if (record && topic && topic->replication) change_replicas(now, *topic, *record);
        if (record && !topic) open_replica(now, *record);
        break;
      case DirectoryChange::Kind::removed:
        if (!topic) tell_gone(now, change.topic, nullptr);
        if (!topic) break;
        if (topic->replica()) save_founding(*topic, nullptr);
        fx_.tell(
            {TopicNotice::Kind::refused, topic->tag, {}, 0, topic->name + " was removed by its creator"});
        end(now, *topic);
        break;
    }
  }
}

// The channel of a topic's numbers goes to the same members.
void PeerCore::follow_roster(Time now, TopicState& topic) {
  if (!topic.own_roster || topic.roster.changes().empty()) return;
  const auto both = [&](auto&& f) {
    f(topic);
    if (topic.ordering) f(*topic.ordering->channel);
  };
  const std::vector<RosterChange> changes{topic.roster.changes().begin(), topic.roster.changes().end()};
  topic.roster.clear_changes();
  for (const RosterChange& change : changes) {
    switch (change.kind) {
      case RosterChange::Kind::ready:
        both([&](TopicState& t) {
          for (const LinkInfo& link : links_.all()) t.multicast.on_member_changed(now, link.peer, fx_);
          t.multicast.start(now);
        });
        if (topic.replica())  // where newcomers and publishers find it
          directory_.announce_contact(now, topic.tag, topic.roster.own_statement(), active_links(), fx_);
        both([&](TopicState& t) {
          const bool welcomed = change.link != LinkId{};
          if (t.wants_events())
            t.multicast.take_events(now, welcomed ? std::optional{change.link} : std::nullopt, fx_);
          t.multicast.send_waiting(now, fx_);
        });
        tell_ready(now, topic);
        break;
      case RosterChange::Kind::joined:
        both([&](TopicState& t) { t.multicast.on_member_joined(now, change.peer, fx_); });
        if (change.peer != self_.id)
          fx_.tell({TopicNotice::Kind::member_joined, topic.tag, change.peer, 0, {}});
        break;
      case RosterChange::Kind::updated:
        both([&](TopicState& t) { t.multicast.on_member_changed(now, change.peer, fx_); });
        break;
      case RosterChange::Kind::left:
        both([&](TopicState& t) {
          t.multicast.on_member_changed(now, change.peer, fx_);
          t.multicast.on_member_left(fx_);
        });
        fx_.tell({TopicNotice::Kind::member_left, topic.tag, change.peer, 0, {}});
        break;
      case RosterChange::Kind::joins_here:
        both([&](TopicState& t) { t.multicast.note_joiner(now, change.peer); });
        if (const MemberRecord* record = topic.roster.roster().find(change.peer))
          directory_.offer_contact(now, topic.tag, record->statement(), record->flags, active_links(), fx_);
        break;
      case RosterChange::Kind::doubted: membership_.doubt_link(change.link); break;
      case RosterChange::Kind::announce_contact:
        directory_.announce_contact(now, topic.tag, topic.roster.own_statement(), active_links(), fx_);
        break;
    }
  }
  if (topic.ordering) touch(now, *topic.ordering->channel);
}

void PeerCore::follow_mesh(Time now, TopicState& topic) {
  if (!topic.own_roster) return;
  const auto links = topic.multicast.mesh().links();
  if (std::ranges::equal(links, topic.mesh_told)) return;
  const auto in = [](const auto& list, LinkId link) { return std::ranges::find(list, link) != list.end(); };
  for (LinkId link : topic.mesh_told)
    if (!in(links, link)) topic.roster.on_mesh_down(link);
  for (LinkId link : links)
    if (!in(topic.mesh_told, link)) topic.roster.on_mesh_up(now, link, fx_);
  topic.mesh_told.assign(links.begin(), links.end());
}

void PeerCore::tell_ready(Time now, TopicState& topic) {
  begin_numbers(now, topic);
  if (topic.told_ready || topic.subscribers + topic.publishers + topic.patterns == 0 ||
      !topic_ready(topic.tag))
    return;
  topic.told_ready = true;
  fx_.tell({TopicNotice::Kind::ready, topic.tag, {}, 0, {}});
}

// A publisher outside the roster needs one member that cuts for it. Without any member there is nobody to
// wait for.
void PeerCore::care_outside(Time now, TopicState& topic) {
  const TopicRecord* record = directory_.find(topic.tag);
  if (!record || topic.multicast.caster().entry()) return;
  for (const TopicContact& contact : record->contacts)
    if (const LinkInfo* link = links_.find(contact.peer)) {
      topic.multicast.set_entry(now, link->id, fx_);
      tell_ready(now, topic);
      return;
    }
  std::size_t dials = 0;
  for (const TopicContact& contact : record->contacts)
    if (contact.peer != self_.id && !contact.addresses.empty() && dials++ < 3)
      fx_.dial({contact.peer, contact.addresses});
}

void PeerCore::on_topic_deadline(Time now, TopicState& topic) {
  fx_.count(Counter::topic_deadlines);
  if (topic.own_roster && topic.roster.next_deadline() <= now) topic.roster.on_deadline(now, fx_);
  follow_roster(now, topic);
  topic.lost.clear();
  if (topic.multicast.next_deadline() <= now)
    topic.multicast.on_deadline(now, repairs_.any_of(topic.tag), fx_, topic.lost);
  for (const Puller::Lost& lost : topic.lost) {
    if (lost.why == Puller::Lost::Why::before_us) {
      topic.delivery.start_at(lost.stream, lost.range.last, fx_);
      continue;
    }
    const GapReason why = lost.why == Puller::Lost::Why::expired ? GapReason::expired : GapReason::lost;
    if (why == GapReason::lost) {
      fx_.count(Counter::events_lost, lost.range.count());
      fx_.drop(DropReason::lost, topic.tag, lost.key.publisher, lost.range.count());
    }
    if (topic.delivers()) topic.delivery.on_gap(lost.stream, lost.key, lost.range, why, fx_);
  }
  follow_moved(topic);
  if (topic.narrow_at <= now) announce(now, topic);
  if (const TotalOrder* total = topic.delivery.total(); total && total->asks(now))
    total->each_missing([&](StreamTag tag, Seq upto) { topic.multicast.expect(now, tag, upto); });
  ask_decided(now, topic);
  topic.delivery.on_deadline(now, fx_);
  hand_out(now, topic);
  if (topic.ordering && topic.ordering->sequencer && topic.ordering->sequencer->next_deadline() <= now) {
    topic.ordering->sequencer->on_deadline(now, fx_);
    order_later(topic);
  }
  if (topic.ordering && topic.ordering->unaware_until <= now) become_aware(now, topic);
  if (topic.ordering && topic.ordering->read_at <= now) read_unread(topic);
  if (topic.replicas_deadline() <= now) on_replication_deadline(now, topic);
  follow_mesh(now, topic);
  tell_ready(now, topic.numbers ? *topic.numbers : topic);
  if (!topic.number_readers.empty()) on_numbered_deadline(now, topic);
  if (topic.readings.empty()) return;
  on_past_deadline(now, topic);
  if (topic.numbers) return follow_numbers(now, topic);
  if (topic.readings.empty()) use(now, topic);  // the last one was closing: perhaps nobody needs the topic
}

}  // namespace boato
