// SPDX-License-Identifier: Apache-2.0
#include "overlay/core/replicas/replica_manager.hpp"

#include "overlay/base/bytes.hpp"
#include "overlay/base/mix.hpp"
#include "overlay/base/text.hpp"
#include "overlay/core/base/mutants.hpp"
#include "overlay/core/base/topic_state.hpp"
#include "overlay/core/replicas/key_conditions.hpp"
#include "overlay/core/replicas/stream_holes.hpp"
#include "overlay/core/streams/stream_retirer.hpp"
#include "overlay/membership/log_start.hpp"
#include "overlay/multicast/repair/retirement.hpp"
#include "overlay/past/memory_reads.hpp"
#include "overlay/past/reading.hpp"
#include "overlay/roster/member_dial.hpp"
#include "overlay/sequencer/order_voter.hpp"
#include "overlay/stream/have_codec.hpp"

#include <algorithm>
#include <string>
#include <utility>
#include <vector>

namespace boato {
namespace {

// The last sequence number of this voter's log that may be committed. 0: the store has its announcement.
std::uint64_t unlisted_log_end(const TopicState& channel) {
  const OrderVoter* voter = channel.application_topic().voter();
  if (!voter || BOATO_MUTANT(mutant::history_ends_at_stored_announcements)) return 0;
  const OrderLog& log = voter->log();
  // The next voters may have given any number without this one.
  if (const auto seats = log.seats(log.whole());
      !seats.empty() && seats.back().seats.number > channel.replication->number)
    return UINT64_MAX;
  // A voter that has lost its disk may lack numbers that it acknowledged, until the others give it a slot.
  if (voter->has_lost_slot()) return UINT64_MAX;
  const auto last_number = [&](std::uint64_t lsn) {
    return log.number_at(std::max(lsn, log.base()) + 1) - 1;
  };
  const std::uint64_t end = last_number(std::max(log.whole(), log.committed()));
  // A full disk refuses an announcement that the voter has already seen.
  const auto is_unstored = [&](const KeptStream& kept) {
    const auto seen = channel.streams.find(kept.tag);
    return !kept.in_flight.empty() ||
           (seen && !kept.is_loading && channel.streams[*seen].highest() > kept.stored.frontier());
  };
  const bool lacks_any = std::ranges::any_of(channel.replication->holder->kept().all(), is_unstored);
  return lacks_any || end > last_number(voter->consumed_lsn()) ? end : 0;
}

Retention retention_of(const TopicState& topic) {
  const Contract& contract = topic.contract();
  if (contract.hold == Hold::checkpoint) return {.pinned = true, .is_order_channel = topic.is_channel()};
  // Where voters decide, `--from last` reads the log, so its newest batch must stay there.
  const bool evicts_newest = topic.on_disk() && !wire::is_decided(contract) && !topic.is_channel();
  // Damage to a packed row costs all its events, so another replica must be able to repair it.
  const bool packs = topic.replication->set.size() > 1;
  return {contract.retain_for,
          contract.retain_bytes,
          contract.retain_count,
          contract.hold == Hold::cursors,
          evicts_newest,
          false,
          packs,
          topic.is_channel()};
}

// In a compacted topic, the next checkpoint applies the start.
void trim_to_log_start(Time now, TopicState& topic, const TopicRecord& record) {
  if (const LogFloor start = log_start_of(record);
      start.keep_from > 0 && topic.ordering && topic.on_disk() && topic.contract().hold == Hold::none)
    topic.history_server->trimmer.raise(now, start);
}

}  // namespace

bool ReplicaManager::can_replicate(const Contract& contract) const {
  return contract.durability == Durability::disk ? (peer_.self.flags & wire::flag_storage) != 0
                                                 : (peer_.self.flags & wire::flag_guest) == 0;
}

bool ReplicaManager::lost_its_copy(const TopicRecord& record) const {
  const bool disk = record.contract.durability == Durability::disk;
  if ((!disk && record.contract.hold != Hold::checkpoint) ||
      BOATO_MUTANT(mutant::lost_disk_counts_as_caught_up))
    return false;
  const PeerId& self = peer_.self.id;
  // A store that is older than the topic has only missed the creation.
  if (storage_.unbroken_since(record)) return false;
  if (const StoredTopic* stored = disk ? storage_.recovered(record.id) : nullptr)
    return (stored->whole == 0 || (stored->is_rescued && record.replicas.size() > 1)) &&
           (record.replicas.has(self) ? record.replicas.size() > 1 || stored->streams.empty()
                                      : record.former().has(self));
  return record.replicas.has(self) && (disk || record.replicas.size() > 1) &&
         !released_.contains(record.id) && record.predates(self, peer_.self.incarnation);
}

void ReplicaManager::open_log(Time now, TopicState& topic, const TopicRecord& record, bool nominated) {
  Replication& r = *topic.replication;
  const Contract& contract = topic.contract();
  const Self& self = peer_.self;
  if (!topic.on_disk()) r.settling.set_in_memory();
  if (!topic.on_disk() && topic.transfers_state()) r.settling.set_copied();
  if (!can_replicate(contract)) return;
  const StoredTopic* stored = topic.on_disk() ? storage_.recovered(record.id) : nullptr;
  if (!r.set.has(self.id) && !stored && !nominated) return;

  const LogSlot log = storage_.journal_of(topic).open(topic.id, retention_of(topic));
  r.holder.emplace(Holder::Context{peer_.config.replication.holder, self, peer_.links, r.set, r.number,
                                   topic.tag, topic.id, peer_.slabs, wire::is_total(contract.order),
                                   contract.hold == Hold::checkpoint, topic.is_channel() && topic.on_disk(),
                                   topic.on_disk() ? &r.lost : nullptr,
                                   [&r](auto... args) { r.catch_up->on_unstored(args...); }},
                   log);
  r.catch_up.emplace(CatchUp::Context{
      self, peer_.links, r.set, topic.tag, topic.id, topic.slot, topic.streams, peer_.cache, *r.holder,
      storage_.journal_of(topic), topic.transfers_state(),
      topic.on_disk() && contract.hold != Hold::checkpoint && !topic.is_channel(), contract.signing});
  r.journal = &storage_.journal_of(topic);
  topic.multicast.set_left_to_replica([&r](auto... args) { return r.catch_up->takes_over(args...); });
  if (!topic.is_channel()) peer_.replicas_opened.insert(topic.tag);
  r.began_as_nominee = nominated && !stored && !r.set.has(self.id);
  r.is_unfilled = !stored && (r.number > 1 || !r.set.has(self.id));
  start_reconfiguration_machine(now, topic, record);
  if (stored && !stored->order.empty() && !stored->genesis.starts_with(text(record.genesis)))
    discard_voter_journal(topic);
  if (topic.on_disk() || wire::is_total(topic.application_topic().contract().order))
    start_history_server(topic);
  if (stored && stored->genesis.starts_with(text(record.genesis)))
    topic.history_server->trimmer.raise(now, stored->floor);
  trim_to_log_start(now, topic, record);
  save_record(topic, &record);
  topic.multicast.set_kept(&r.holder->kept());
  if (!topic.on_disk())
    topic.multicast.set_memory(
        [&store = storage_.memory()](const ReadWish& wish) { return read_memory(store, wish); });
  if (topic.transfers_state() && r.set.has(self.id) && !r.is_whole())
    start_state_transfer(now, topic, record.former(), r.number);
  else if (stored && r.set.has(self.id) && r.set.size() > 1)
    start_state_transfer(now, topic, r.set, r.number);
  if (stored) restore(now, topic, *stored);
}

void ReplicaManager::delete_log(TopicState& topic) {
  if (topic.ordering) {
    topic.ordering->stop_voter();
    topic.ordering->scan.start({});
    if (topic.channel().replica()) delete_log(topic.channel());
    topic.channel().replication->links.stop();
  }
  Replication& r = *topic.replication;
  if (topic.on_disk()) storage_.disk_journal().drop(r.holder->log());
  storage_.release(topic);
  storage_.forget_recovered(topic.id);
  topic.multicast.set_kept(nullptr);
  topic.history_server.reset();
  topic.ended.reset();
  r.succession.reset();
  r.catch_up.reset();
  r.holder.reset();
  r.lost = false;
}

void ReplicaManager::release_log(TopicState& topic) {
  if (topic.on_disk() && topic.replication->began_as_nominee) {
    released_.insert(topic.id);
    if (topic.ordering) released_.insert(topic.channel().id);
  }
  delete_log(topic);
}

void ReplicaManager::delete_stored(TopicState& topic) {
  if (topic.ordering) delete_stored(topic.channel());
  if (!topic.replica() || !topic.on_disk()) return;
  storage_.disk_journal().drop(topic.replication->holder->log());
  storage_.forget_recovered(topic.id);
}

// A single replica has nobody to catch up with, so it continues with what it has.
void ReplicaManager::distrust_store(Time now) {
  storage_.distrust();
  for (const auto& open : topics_.all()) {
    const TopicRecord* record = peer_.directory.find(open->application_topic().tag);
    if (!record || !open->replica() || !open->on_disk() || !record->replicas.has(peer_.self.id) ||
        record->replicas.size() == 1)
      continue;
    TopicState& topic = topics_.edit(*open);
    topic.replication->lost = true;
    topic.replication->whole = 0;
    save_record(topic, topic.is_channel() ? nullptr : record);
    start_state_transfer(now, topic, record->former(), topic.replication->number);
    if (OrderVoter* voter = topics_.edit_voter(topic)) voter->distrust_journal(peer_.rank);
  }
}

bool ReplicaManager::has_lost_copies() const {
  return std::ranges::any_of(topics_.all(), [&](const auto& topic) {
    return topic->replica() && topic->replication->lost && topic->replication->set.has(peer_.self.id);
  });
}

void ReplicaManager::start_history_server(TopicState& topic) {
  const Replication& r = *topic.replication;
  const auto expects = [&topic, &links = peer_.links](const StreamKey& stream) {
    return !topic.replication->is_whole() || publisher_is_present(topic.members(), links, stream);
  };
  PastTeller::Context teller{peer_.config.past, peer_.self, topic.tag, topic.id, topic.name,
                             r.number,          r.whole,    r.lost,    expects};
  teller.slabs = &peer_.slabs;
  if (topic.is_channel()) teller.log_end = [&topic] { return unlisted_log_end(topic); };
  if (!topic.on_disk())
    teller.read_memory = [&store = storage_.memory()](const ReadWish& wish) {
      return read_memory(store, wish);
    };
  const bool held_by_cursors = topic.contract().hold == Hold::cursors;
  topic.history_server.emplace(
      Telling{PastTeller{std::move(teller)},
              CursorKeeper{{peer_.config.past, peer_.self, peer_.links, topic.tag, topic.id, held_by_cursors},
                           r.holder->log()}});
}

void ReplicaManager::start_reconfiguration_machine(Time now, TopicState& topic, const TopicRecord& record) {
  Replication& r = *topic.replication;
  const StoredTopic* stored = topic.on_disk() ? storage_.recovered(record.id) : nullptr;
  const bool by_log = wire::is_decided(topic.contract());
  r.lost = lost_its_copy(record);
  released_.erase(record.id);
  // A rescued store counts as incomplete, unless this peer is the only present and former replica.
  const bool alone = r.set.size() == 1 && r.set.has(peer_.self.id);
  const bool only_copy = alone && !r.lost && (!topic.on_disk() || (stored && record.former() == r.set));
  if (!topic.transfers_state() || only_copy)
    r.whole = r.number;
  else if (r.lost)
    r.whole = 0;
  else if (stored)
    r.whole = stored->whole;
  else
    r.whole = 1;  // A stored 0 would mean after a restart that the copy was lost.
  // An order channel needs no machine of its own: it has the replicas of its topic.
  if ((!topic.on_disk() && !by_log) || topic.is_channel()) return;
  r.succession.emplace(
      Succession::Context{peer_.config.replication.succession, peer_.self, peer_.links, r.set, r.number,
                          r.founding, topic.tag, topic.contract().replicas, by_log},
      Rng{mix(topic.tag.raw() + ring_place(peer_.self.id))});
  if (stored) r.succession->recover(stored->promised, bytes(stored->genesis));
  r.succession->start(now);
  if (wire::is_recovery(r.number)) r.succession->hurry(now);
}

void ReplicaManager::update_retention(TopicState& topic) {
  storage_.journal_of(topic).set_retention(topic.replication->holder->log(), topic.id, retention_of(topic));
}

void ReplicaManager::apply_contract(Time now, TopicState& topic, const TopicRecord& record) {
  topic.update_contract(record.contract);
  if (!topic.replica()) return;
  Replication& r = *topic.replication;
  update_retention(topic);
  if (topic.contract().hold == Hold::checkpoint) r.holder->pin();
  resolve_key_conditions(peer_, topic);
  trim_to_log_start(now, topic, record);
  save_record(topic, &record);
  if (r.succession) r.succession->want(now, topic.contract().replicas);
}

void ReplicaManager::restore(Time now, TopicState& topic, const StoredTopic& stored) {
  for (const DurableCursor& cursor : stored.cursors) topic.history_server->cursors.recover(now, cursor);
  StreamRetirer{peer_}.restore(now, topic, stored.streams);
  topic.replication->holder->recover_list(stored.list_horizon);
  topic.multicast.raise_mark({topic.replication->holder->kept().list.end, stored.list_horizon.raw()});
  for (const StoredStream& stream : stored.streams)
    if (!stream.damaged.empty())
      topic.replication->catch_up->on_damage(now, peer_.stream_tag(topic.id, stream.key), stream.damaged);
  // A linked publisher may still wait for an acknowledgement from before the restart.
  for (const LinkInfo& link : peer_.links.all()) topic.replication->holder->on_link_up(link);
  topic.replication->holder->tell(peer_.fx);
}

void ReplicaManager::save_record(TopicState& topic, const TopicRecord* record, std::uint64_t ticket) {
  const Replication& r = *topic.replication;
  LogMeta meta;
  meta.cid = r.number;
  meta.applied = r.whole;
  if (topic.history_server) meta.set_floor(topic.history_server->trimmer.floor());
  if (r.succession) meta.promised = r.succession->promised();
  if (record) {
    std::vector<std::byte> encoded;
    append_founding(*record, encoded);
    if (r.succession) encoded.insert(encoded.end(), r.succession->kept().begin(), r.succession->kept().end());
    meta.config = text(encoded);
  }
  storage_.journal_of(topic).save(r.holder->log(), std::move(meta), topic.tag, ticket);
}

void ReplicaManager::discard_voter_journal(TopicState& topic) {
  if (topic.replica() && topic.on_disk() && wire::is_decided(topic.contract()))
    storage_.disk_journal().discard_order(topic.replication->holder->log());
}

void ReplicaManager::fetch_passed_events(Time now, TopicState& topic) {
  topic.streams.each([&](StreamIndex, const Stream& s) {
    if (s.named()) topic.replication->catch_up->want(now, s.tag(), s.key(), s.highest());
  });
}

void ReplicaManager::start_state_transfer(Time now, TopicState& topic, const wire::ReplicaSet& former,
                                          std::uint64_t number) {
  Replication& r = *topic.replication;
  const CopyState own = r.lost ? CopyState::lost : CopyState::intact;
  topic.history_server->transfer.emplace(now,
                                         StateTransfer::Context{peer_.config.past, peer_.self, peer_.links,
                                                                topic.tag, topic.id, *r.holder, *r.catch_up},
                                         Witnesses{former, r.set, peer_.self.id, own, topic.on_disk()},
                                         number);
}

bool ReplicaManager::catch_up(Time now, TopicState& topic, const wire::ReplicaSet& former) {
  if (!topic.transfers_state()) return topic.replication->catch_up->progress().missing == 0;
  if (!topic.history_server->transfer) start_state_transfer(now, topic, former, 0);
  return topic.history_server->transfer->done();
}

void ReplicaManager::resume_acknowledging(TopicState& topic) {
  for (const LinkInfo& link : peer_.links.all()) topic.replication->holder->on_link_up(link);
  topic.replication->holder->tell(peer_.fx);
  storage_.count_own_copy(topic);
  topics_.schedule_sequencer(topic);
}

void ReplicaManager::advance_state_transfer(Time now, TopicState& topic) {
  if (!topic.history_server || !topic.history_server->transfer) return;
  Replication& r = *topic.replication;
  StateTransfer& transfer = *topic.history_server->transfer;
  transfer.on_deadline(now, peer_.fx);
  // A replica that has kept its store needs only to know how far it is behind.
  if (transfer.number() != r.number || (r.is_whole() ? transfer.lacks_witnesses() : !transfer.done())) return;
  r.catch_up->set_former_replicas({});
  if (std::exchange(r.whole, r.number) == r.number) return topic.history_server->transfer.reset();
  const TopicRecord* record = peer_.directory.find(topic.tag);
  const bool has_joined = record && !record->changes.empty() && !record->former().has(peer_.self.id);
  if (std::exchange(r.is_unfilled, false) || r.lost || has_joined) r.copied_at = now;
  if (std::exchange(r.lost, false)) resume_acknowledging(topic);
  if (topic.ended) topics_.schedule_sequencer(topic);
  topic.history_server->transfer.reset();
  save_record(topic, record);
}

void ReplicaManager::on(const LinkInfo& from, const wire::Held& message) {
  TopicState* topic = topics_.edit(message.topic);
  if (!topic || !topic->replication) return peer_.drop_unknown_topic(from, message.topic);
  if (!well_formed_have(message.streams)) return peer_.reject_malformed(from);
  Replication& r = *topic->replication;
  if (message.configuration > r.number) return;  // the directory will bring the new configuration
  r.full.erase(from.peer);
  HaveReader reader{message.streams};
  HaveEntry entry;
  while (reader.next(entry))
    if (entry.tag == topic->multicast.own_tag()) r.settling.on_held(from.peer, entry.upto, peer_.fx);
}

void ReplicaManager::on(const LinkInfo& from, const wire::Settled& message) {
  TopicState* topic = topics_.edit(message.topic);
  if (!topic || !topic->replica()) return peer_.drop_unknown_topic(from, message.topic);
  const StreamKey key{from.peer, from.incarnation};
  start_stream_after(*topic, key, message.upto);
}

void ReplicaManager::on(const LinkInfo& from, const wire::SettledBefore& message) {
  TopicState* topic = topics_.edit(message.topic);
  if (!topic || !topic->voter() || topic->on_disk()) return peer_.drop_unknown_topic(from, message.topic);
  if (!topic->replication->is_whole() || topic->voter()->view().generation <= message.generation) return;
  const StreamKey key{from.peer, from.incarnation};
  topic->replication->holder->skip_settled(peer_.stream_tag(topic->id, key), key, message.upto);
  topic->replication->holder->tell(peer_.fx);
  topics_.schedule_sequencer(*topic);
}

void ReplicaManager::start_stream_after(TopicState& topic, const StreamKey& stream, Seq last) {
  const StreamTag tag = peer_.stream_tag(topic.id, stream);
  if (topic.on_disk()) topic.replication->holder->inherit(tag, stream, last, storage_.disk_journal());
  // The earlier events of a stream in a restored topic are in its backup, so they get no numbers as lost
  // ones.
  if (const TopicRecord* record = peer_.directory.find(topic.tag);
      !topic.on_disk() || (record && record->is_restored()))
    topic.replication->holder->begin_behind(tag, stream, last);
  topics_.schedule_sequencer(topic);
}

void ReplicaManager::on(Time now, const LinkInfo& from, const wire::Expired& message) {
  TopicState* topic = topics_.edit(message.topic);
  if (!topic || !topic->replica() || !topic->replication->set.has(from.peer)) return;
  if (!topic->transfers_state()) return;  // such a replica learns the start of a stream from SETTLED
  HaveReader reader{message.streams};
  HaveEntry entry;
  while (reader.next(entry)) topic->replication->catch_up->on_floor(now, entry.tag, entry.upto);
}

void ReplicaManager::on_deadline(Time now, TopicState& topic) {
  Replication& r = *topic.replication;
  if (r.settling.next_deadline() <= now) {
    r.settling.on_deadline(now, peer_.fx);
    store_unsettled(now, peer_, topic, storage_.journal_of(topic));
  }
  if (topic.history_server && topic.history_server->teller.next_deadline() <= now)
    topic.history_server->teller.on_deadline(now, peer_.links, r.holder->kept(), peer_.fx);
  if (topic.history_server && topic.history_server->cursors.next_deadline() <= now)
    topic.history_server->cursors.on_deadline(now, storage_.journal_of(topic));
  if (topic.history_server && topic.history_server->trimmer.next_deadline() <= now) trim(now, topic);
  if (r.holder && r.catch_up->next_deadline() <= now) {
    r.catch_up->on_deadline(now, peer_.fx);
    if (skip_lost_holes(now, peer_, topic)) resume_acknowledging(topic);
  }
  const bool redials = r.links.next_deadline() <= now;
  r.links.on_deadline(
      now, [&](const PeerId& replica) { return peer_.addresses_of(topic, replica); }, peer_.fx);
  // A leaf has no mesh that would link it to a replica without an address. A relay may reach that one.
  if (redials && peer_.self.is_leaf() && r.links.reachable() < r.set.quorum())
    for (const PeerId& replica : r.set.voters())
      if (const MemberRecord* member = topic.members().find(replica);
          member && member->addresses().empty() && replica != peer_.self.id && !peer_.links.find(replica))
        peer_.fx.dial(dial_member(*member));
  constexpr Duration leaf_redials_every = std::chrono::minutes{1};
  // Thousands of topics can miss the same replica. Those that have a quorum take turns to dial it.
  if (redials && r.links.next_deadline() != never && r.links.reachable() >= r.set.quorum())
    r.links.postpone(peer_.self.is_leaf() ? now + peer_.rng.jitter(leaf_redials_every)
                                          : redials_.take(r.links.next_deadline()));
  report_quorum(topic);
}

void ReplicaManager::trim(Time now, TopicState& topic) {
  Trimmer& trimmer = topic.history_server->trimmer;
  const LogFloor floor = topic.own_floor();
  const TopicRecord* record = peer_.directory.find(topic.tag);
  if (floor.checkpoint == 0 || !record) return trimmer.suspend();
  const Replication& r = *topic.replication;
  if (trimmer.take_change()) {
    save_record(topic, record);
    // A replica that gets the checkpoint after its number does not notice it.
    for (const PeerId& replica : r.set.voters())
      if (const LinkInfo* link = peer_.links.find(replica))
        peer_.fx.send(link->id, Flow::repair,
                      wire::Trimmed{topic.tag, floor.generation, floor.checkpoint, floor.keep_from});
  }
  TopicState& channel = topic.channel();
  if (!channel.replica()) return trimmer.suspend();
  const Holder& numbers = *channel.replication->holder;
  const Trimmer::Step step =
      trimmer.advance(now, {r.holder->kept(), numbers.kept(), r.is_whole() && channel.replication->is_whole(),
                            [&](const PeerId& peer) { return record->had(peer); },
                            [&](const StreamKey& stream) {
                              return topic.voter() ? topic.voter()->log().decided(stream) : Seq{};
                            }});
  Journal& journal = storage_.journal_of(topic);
  for (const auto& [stream, upto] : step.events) journal.raise_floor(r.holder->log(), topic.id, stream, upto);
  for (const auto& [stream, upto] : step.channel)
    journal.raise_floor(numbers.log(), channel.id, stream, upto);
  if (!step.read) return;
  ReadWish wish{{}, channel.tag, channel.id, Trimmer::reader, {*step.read}};
  if (topic.on_disk())
    peer_.fx.read(std::move(wish));
  else
    trimmer.on_read(now, *step.read, read_memory(storage_.memory(), wish));
}

// Notifies publishers and history readers when the quorum is lost or regained.
void ReplicaManager::report_quorum(TopicState& topic) {
  Replication& r = *topic.replication;
  const bool needed = topic.uses.publishes() || !topic.readers.plain().empty();
  bool minority = needed && r.links.minority() && r.links.reachable() < r.set.quorum();
  // The log may have committed other voters than the directory names.
  if (minority && topic.voter()) {
    const OrderVoterView log = topic.voter()->view();
    minority = log.configuration <= r.number || log.reachable < log.needed;
  }
  if (std::exchange(r.told_minority, minority) == minority || !needed) return;
  const auto reachable = r.links.reachable();
  if (!minority) return peer_.fx.tell({TopicNotice::Kind::quorum_back, topic.tag, {}, reachable, {}});
  std::vector<PeerId> missing;
  for (const PeerId& voter : r.set.voters())
    if (voter != peer_.self.id && !peer_.links.find(voter)) missing.push_back(voter);
  std::string reason = std::to_string(r.set.quorum()) + " of " + std::to_string(r.set.size()) +
                       " replicas of " + topic.name + " are needed, " + std::to_string(reachable) +
                       (reachable == 1 ? " is" : " are") +
                       " reachable; missing: " + peer_.nodes.names_of(missing);
  peer_.fx.tell({TopicNotice::Kind::no_quorum, topic.tag, {}, reachable, std::move(reason)});
}

}  // namespace boato
