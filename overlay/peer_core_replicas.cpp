// SPDX-License-Identifier: Apache-2.0
// Topics that replicas keep: who they are, what they store, what they say, and what publishers hear.
#include "overlay/base/bytes.hpp"
#include "overlay/peer_core.hpp"
#include "overlay/replica/choice.hpp"
#include "overlay/stream/have_codec.hpp"
#include "overlay/topic_state.hpp"
#include "overlay/wire/contract.hpp"
#include "overlay/wire/event_messages.hpp"
#include "overlay/wire/past_messages.hpp"
#include "overlay/wire/replica_messages.hpp"

#include <algorithm>

namespace boato {
namespace {

// Peers behind one address are on one host, as far as we can see.
std::uint64_t place_of(const wire::AddressList& addresses) {
  if (addresses.empty()) return 0;
  return get_be<std::uint64_t>(std::as_bytes(std::span{addresses[0].ip}).data()) * 31 +
         get_be<std::uint64_t>(std::as_bytes(std::span{addresses[0].ip}).data() + 8);
}

}  // namespace

void PeerCore::recover(Time now, std::vector<StoredTopic> stored) {
  stored_ = std::move(stored);
  for (const StoredTopic& topic : stored_)
    if (!topic.genesis.empty()) directory_.recover(now, bytes(topic.genesis));
}

// On disk: peers with a store. In memory: any that stay, as far as they are known to live.
wire::ReplicaSet PeerCore::choose(const TopicId& topic, const Contract& contract,
                                  std::span<const PeerId> stay) const {
  const bool disk = contract.durability == Durability::disk;
  const auto fit = [&](std::uint32_t flags) {
    return (!disk || (flags & wire::flag_storage) != 0) && (flags & wire::flag_guest) == 0;
  };
  std::vector<Candidate> candidates;
  if (fit(self_.flags)) candidates.push_back({self_.id, place_of(self_.addresses), true});
  for (const LinkInfo& link : links_.all())
    if (fit(link.flags)) candidates.push_back({link.peer, place_of(link.addresses), true});
  for (const KnownPeer& peer : membership_.passive())
    if (disk && fit(peer.flags)) candidates.push_back({peer.id, place_of(peer.addresses), false});
  return choose_replicas(*self_.crypto, topic, candidates, contract.replicas, stay);
}

bool PeerCore::may_keep(const Contract& contract) const {
  return contract.durability == Durability::disk ? (self_.flags & wire::flag_storage) != 0
                                                 : (self_.flags & wire::flag_guest) == 0;
}

Journal& PeerCore::journal_of(const TopicState& topic) {
  return topic.contract.durability == Durability::disk ? journal_ : ram_journal_;
}

// A founding that names us, or a topic that our store has something of: others may lack it.
void PeerCore::open_replica(Time now, const TopicRecord& record) {
  if (record.replicas.empty() || !may_keep(record.contract) || leaving_) return;
  const bool stored = std::ranges::find(stored_, record.id, &StoredTopic::topic) != stored_.end();
  if (!record.replicas.has(self_.id) && !stored) return;
  TopicState* topic = find(record.tag);
  if (!topic && topics_.size() >= config_.topics_max) {
    fx_.count(Counter::directory_refused);
    return fx_.drop(DropReason::directory_full, record.tag, record.creator);
  }
  if (!topic) topic = &open(now, record);
  use(now, *topic);
}

// When the topic is opened here: what we keep of it goes on where the store ended.
void PeerCore::begin_holding(Time now, TopicState& topic, const TopicRecord& record, bool asked) {
  if (topic.contract.durability == Durability::memory) topic.replication->settling.set_in_memory();
  if (!may_keep(topic.contract)) return;
  const auto stored = std::ranges::find(stored_, record.id, &StoredTopic::topic);
  const bool known = stored != stored_.end();
  if (!topic.replication->set.has(self_.id) && !known && !asked) return;
  const Contract& c = topic.contract;
  Journal& journal = journal_of(topic);
  const LogSlot log = journal.open(
      topic.id, Retention{c.retain_for, c.retain_bytes, c.retain_count, c.hold == Hold::cursors});
  topic.replication->holder.emplace(
      Holder::Context{config_.replication.holder, self_, links_, topic.replication->set,
                      topic.replication->number, topic.tag, topic.id, slabs_, wire::is_total(c.order)},
      log);
  begin_succession(now, topic, record, known ? &*stored : nullptr);
  save_founding(topic, &record);
  Holder& holder = *topic.replication->holder;
  topic.multicast.set_kept(&holder.kept());
  if (topic.contract.durability == Durability::disk)
    topic.telling = std::make_unique<Telling>(Telling{
        PastTeller{{config_.past, self_, topic.tag, topic.id, topic.name, topic.replication->number,
                    topic.replication->whole, topic.replication->lost}},
        CursorKeeper{{config_.past, self_, links_, topic.tag, topic.id, c.hold == Hold::cursors}, log}});
  if (Replication& r = *topic.replication; topic.telling && r.set.has(self_.id) && !r.is_whole())
    inherit(now, topic, record.former(), r.number);
  if (!known) return;
  for (const DurableCursor& cursor : stored->cursors) topic.telling->cursors.recover(now, cursor);
  Fresh fresh;
  for (const StoredStream& s : stored->streams) {
    holder.recover(s);
    const auto place = topic.streams.find_or_add(now, s.key);
    if (place.closed) topic.delivery.forget(*place.closed);
    if (place.found != StreamSet::Found::known && place.found != StreamSet::Found::added) continue;
    topic.streams.skip(now, place.index, std::max(s.floor, s.upto));
    for (const SeqRange& run : s.above) topic.streams.account(now, place.index, run, fresh);
    topic.delivery.start_at(place.index, topic.streams[place.index].highest(), fx_);
  }
}

// Two peers founded the topic at once, with one contract and other replicas: the older founding stands. What
// this peer still has of its own goes to those; who has stored anything goes on giving it.
void PeerCore::replace_replicas(Time now, TopicState& topic, const TopicRecord& record) {
  Replication& r = *topic.replication;
  // Who has lost its disk may have founded the topic anew before it heard of the others.
  const auto stored = std::ranges::find(stored_, record.id, &StoredTopic::topic);
  const bool lost = has_lost(record, stored == stored_.end() ? nullptr : &*stored);
  if (r.set == record.replicas && !lost) return;
  r.set = record.replicas;
  r.number = record.configuration();
  r.founding = record.genesis_hash;
  r.lost = lost;
  r.whole = (r.number == 1 && !lost) || topic.contract.durability == Durability::memory ? r.number : 0;
  if (r.succession) r.succession->on_change(now);
  r.wake(now);
  r.settling.restart();
  for (auto& reading : topic.readings) reading->ask_anew(now);
  if (const auto own = topic.streams.find(topic.multicast.own_tag()); own && topic.next_own > Seq{1})
    cache_.each(topic.slot, *own, {Seq{1}, Seq{topic.next_own.raw() - 1}}, [&](const CachedBatch& b) {
      r.settling.published(now, b.first, b.last, b.bytes);
      return true;
    });
  if (!r.holder && r.set.has(self_.id)) become_replica(now, topic, record);
  if (topic.replica()) {
    save_founding(topic, &record);
    if (topic.telling && r.set.has(self_.id) && !r.is_whole()) inherit(now, topic, record.former(), r.number);
    own_held(topic);
  }
  if (topic.ordering) replace_voters(now, topic, record);
}

void PeerCore::keep(Time now, TopicState& topic, const LinkInfo& from) {
  if (!topic.replica()) return;
  const Arrived* seen = topic.multicast.last_seen();
  if (!seen) return;
  Holder& holder = *topic.replication->holder;
  const StreamTag tag = topic.streams[seen->stream].tag();
  if (holder.lacks(tag, {seen->batch.first, seen->batch.last()}) && !topic.multicast.check_seen(from, fx_))
    return;
  holder.keep(now, tag, seen->batch, seen->bytes, journal_of(topic), fx_);
  holder.tell(fx_);
}

void PeerCore::on_persisted(Time now, const Persisted& answer) {
  persisted(now, journal_, answer);
  settle(now);
}

void PeerCore::persisted(Time now, Journal& journal, const Persisted& answer) {
  std::vector<TopicState*> rose;
  journal.on_persisted(
      answer,
      [&](const Journal::Asked& asked, std::optional<Refusal> refused) {
        TopicState* topic = find(asked.topic);
        if (!topic || !topic->replica()) return;
        if (asked.order != 0) return order_kept(now, *topic, asked.order);
        if (asked.word > 0) return topic->replication->succession->on_saved(asked.word, !refused, fx_);
        topic->replication->holder->on_stored(now, asked, refused);
        if (topic->ordering && topic->ordering->sequencer)
          topic->ordering->sequencer->set_able(now, refused != Refusal::disk_full);
        if (refused) fx_.drop(DropReason::store_refused, asked.topic, self_.id, asked.range.count());
        if (std::ranges::find(rose, topic) == rose.end()) rose.push_back(topic);
      },
      [&](const Journal::Saved& saved, bool kept) {
        TopicState* topic = find(saved.topic);
        if (topic && topic->telling) topic->telling->cursors.on_saved(saved, kept, fx_);
      });
  on_floors(answer);
  journal.set_due(now, answer.due);
  for (TopicState* topic : rose) {
    own_held(*topic);
    topic->replication->holder->tell(fx_);
    order_later(*topic);
    touch(now, *topic);
  }
}

// What we hold of our own stream counts, if we are a replica by the founding.
void PeerCore::own_held(TopicState& topic) {
  const Seq upto = topic.replication->holder->stored_upto(topic.multicast.own_tag());
  topic.replication->settling.on_held(self_.id, upto, fx_);
}

void PeerCore::on_store_failed(Time now) {
  journal_.fail();
  for (auto& topic : topics_) {
    if (!topic->ordering || !topic->ordering->sequencer || &journal_of(*topic) != &journal_) continue;
    topic->ordering->sequencer->set_able(now, false);
    order_later(*topic);
  }
  settle(now);
}

void PeerCore::on_read(Time now, const ReadWish& wish, const ReadAnswer& answer) {
  TopicState* topic = find(wish.topic);
  if (!topic || !topic->replica()) return;
  if (wish.reader == voters_reader) {
    look_back(now, *topic, wish.ranges.front(), answer);
    return settle(now);
  }
  if (wish.reader == Multicast::vouches) {
    topic->multicast.on_read(now, wish.ranges.front(), answer, fx_);
    touch(now, *topic);
    return settle(now);
  }
  if (wish.reader != ReaderId{}) {
    if (wish.to == LinkId{} || links_.find(wish.to))
      topic->telling->teller.on_read(wish, answer, topic->replication->holder->kept(), fx_);
    return settle(now);
  }
  topic->replication->holder->on_read(wish.to);
  if (!links_.find(wish.to)) return;
  const StreamSpan& span = wish.ranges.front();
  const SeqRange range{next(span.from), span.upto};
  if (answer.batches.empty())
    topic->multicast.have_not(wish.to,
                              wire::stream_tag(*self_.crypto, topic->id, span.publisher, span.incarnation),
                              span.from, std::span{&range, 1}, fx_);
  else
    topic->multicast.send_read(wish.to, answer.batches, fx_);
  settle(now);
}

// What retention has let go of is neither looked for nor promised any more.
void PeerCore::on_floors(const Persisted& answer) {
  for (const FloorRaised& f : answer.floors) {
    TopicState* topic = find(tag_of(f.topic));
    if (!topic || !topic->replica()) continue;
    const StreamTag tag = wire::stream_tag(*self_.crypto, f.topic, f.publisher, f.incarnation);
    if (topic->contract.durability == Durability::disk) {
      topic->replication->holder->on_floor(tag, f.floor);
      continue;
    }
    topic->replication->holder->let_go(tag, f.floor);
    if (topic->ordering && topic->ordering->sequencer)
      topic->ordering->sequencer->let_go({f.publisher, f.incarnation}, f.floor);
  }
}

void PeerCore::on_expired(const LinkInfo& from, const wire::Expired& expired) {
  TopicState* topic = find(expired.topic);
  if (!topic || !topic->replica() || !topic->replication->set.has(from.peer)) return;
  if (topic->contract.durability == Durability::memory) return;  // SETTLED says where it begins
  HaveReader reader{expired.streams};
  HaveEntry entry;
  while (reader.next(entry)) topic->replication->holder->on_expired(entry.tag, entry.upto, journal_);
}

void PeerCore::read_for(const LinkInfo& from, TopicState& topic) {
  const auto& unread = topic.multicast.unread();
  if (!topic.replica() || !unread) return;
  if (topic.contract.durability == Durability::memory) {
    const KeptStream* kept = topic.replication->holder->kept().find(unread->stream);
    if (!kept) return;
    std::vector<EventRef> batches;
    ram_.read(topic.id, kept->key, unread->range, batches);
    if (batches.empty())
      topic.multicast.have_not(from.id, unread->stream, Seq{unread->range.first.raw() - 1},
                               std::span{&unread->range, 1}, fx_);
    else
      topic.multicast.send_read(from.id, batches, fx_);
    return;
  }
  if (topic.replication->holder->read(from.id, unread->stream, unread->range, fx_)) return;
  fx_.count(Counter::pulls_put_off);
  fx_.drop(DropReason::put_off, topic.tag, from.peer);
}

void PeerCore::on_held(const LinkInfo& from, const wire::Held& held) {
  TopicState* topic = find(held.topic);
  if (!topic || !topic->replication) return no_topic(from, held.topic);
  if (!well_formed_have(held.streams)) return malformed(from);
  Replication& r = *topic->replication;
  if (held.configuration > r.number) return;  // the directory will say who follows
  HaveReader reader{held.streams};
  HaveEntry entry;
  while (reader.next(entry))
    if (entry.tag == topic->multicast.own_tag()) r.settling.on_held(from.peer, entry.upto, fx_);
}

void PeerCore::on_settled(const LinkInfo& from, const wire::Settled& m) {
  TopicState* topic = find(m.topic);
  if (!topic || !topic->replica()) return no_topic(from, m.topic);
  if (topic->contract.durability != Durability::memory) return;
  const StreamKey key{from.peer, from.incarnation};
  topic->replication->holder->begin_behind(
      wire::stream_tag(*self_.crypto, topic->id, key.publisher, key.incarnation), key, m.upto);
  order_later(*topic);
}

wire::AddressList PeerCore::addresses_of(const TopicState& topic, const PeerId& peer) const {
  if (const MemberRecord* member = topic.roster.roster().find(peer)) return member->addresses();
  if (const TopicRecord* record = directory_.find(topic.tag))
    for (const TopicContact& contact : record->contacts)
      if (contact.peer == peer) return contact.addresses;
  for (const KnownPeer& known : membership_.passive())
    if (known.id == peer) return known.addresses;
  return {};
}

void PeerCore::on_replication_deadline(Time now, TopicState& topic) {
  Replication& r = *topic.replication;
  on_succession_deadline(now, topic);
  if (r.settling.next_deadline() <= now) r.settling.on_deadline(now, fx_);
  if (topic.telling && topic.telling->cursors.next_deadline() <= now)
    topic.telling->cursors.on_deadline(now, journal_);
  if (r.holder && r.holder->next_deadline() <= now)
    r.holder->on_deadline(now, topic.slot, topic.streams, cache_, journal_of(topic), fx_);
  r.links.on_deadline(
      now, [&](const PeerId& p) { return addresses_of(topic, p); }, fx_);
  const bool cares = topic.publishers > 0 || !topic.readings.empty();
  const bool minority = cares && r.links.minority();
  if (std::exchange(r.told_minority, minority) == minority || !cares) return;
  if (!minority) return fx_.tell({TopicNotice::Kind::quorum_back, topic.tag, {}, r.links.reachable(), {}});
  std::string who;
  for (const PeerId& peer : r.set.voters())
    if (peer != self_.id && !links_.find(peer))
      who += (who.empty() ? "" : ", ") + to_text(peer).substr(0, 12);
  fx_.tell({TopicNotice::Kind::no_quorum,
            topic.tag,
            {},
            r.links.reachable(),
            std::to_string(r.set.quorum()) + " of " + std::to_string(r.set.size()) + " replicas of " +
                topic.name + " are needed, " + std::to_string(r.links.reachable()) +
                (r.links.reachable() == 1 ? " is" : " are") + " reachable; missing: " + who});
}

}  // namespace boato
