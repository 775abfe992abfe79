// SPDX-License-Identifier: Apache-2.0
#include "overlay/core/replicas/replica_storage.hpp"

#include "overlay/base/bytes.hpp"
#include "overlay/core/base/topic_state.hpp"
#include "overlay/core/replicas/repeats.hpp"
#include "overlay/core/replicas/voter_releases.hpp"
#include "overlay/multicast/base/common.hpp"
#include "overlay/multicast/repair/retirement.hpp"
#include "overlay/past/reading.hpp"
#include "overlay/sequencer/order_voter.hpp"

#include <algorithm>

namespace boato {
namespace {

// The publisher keeps waiting for its receipt, and can name the cause if it gives up.
void tell_publisher_of_room(PeerContext& peer, TopicState& topic, const Journal::Asked& write, bool is_full) {
  Replication& r = *topic.replication;
  if (!is_full) return static_cast<void>(r.full.erase(peer.self.id));
  r.full.insert(peer.self.id);
  const KeptStream* kept = r.holder->kept().find(write.stream);
  const LinkInfo* link = kept ? peer.links.find(kept->key.publisher) : nullptr;
  if (link && (link->flags & wire::flag_register) != 0)
    peer.fx.send(link->id, Flow::control,
                 wire::NoRoom{topic.tag, write.range.last, wire::StreamLimit::disk, 0});
}

}  // namespace

ReplicaStorage::ReplicaStorage(PeerContext& peer, TopicTable& topics)
    : peer_{peer},
      topics_{topics},
      disk_journal_{peer.config.replication.journal},
      memory_journal_{peer.config.replication.journal},
      memory_{peer.config.replication.ram} {}

void ReplicaStorage::recover(Time now, std::vector<StoredTopic> stored, std::optional<Incarnation> made_by) {
  made_by_ = made_by;
  for (StoredTopic& topic : stored) {
    if (!topic.genesis.empty()) peer_.directory.recover(now, bytes(topic.genesis));
    const TopicId id = topic.topic;
    recovered_.emplace(id, std::move(topic));
  }
}

std::optional<Incarnation> ReplicaStorage::unbroken_since(const TopicRecord& record) const {
  const auto founder = record.founders.index_of(peer_.self.id);
  if (!made_by_ || !founder || record.founder_incarnations.empty() || record.configuration() != 1 ||
      record.contract.durability != Durability::disk || *made_by_ > record.founder_incarnations[*founder])
    return std::nullopt;
  return record.founder_incarnations[*founder];
}

StoredTopic* ReplicaStorage::recovered(const TopicId& topic) {
  const auto at = recovered_.find(topic);
  return at == recovered_.end() ? nullptr : &at->second;
}

void ReplicaStorage::forget_recovered(const TopicId& topic) { recovered_.erase(topic); }

void ReplicaStorage::delete_recovered(const TopicId& topic) {
  if (!recovered(topic)) return;
  disk_journal_.drop(disk_journal_.open(topic, {}));
  forget_recovered(topic);
}

Journal& ReplicaStorage::journal_of(const TopicState& topic) {
  return topic.on_disk() ? disk_journal_ : memory_journal_;
}

void ReplicaStorage::store_received(Time now, TopicState& topic, const LinkInfo& from) {
  if (!topic.replica()) return;
  const Arrived* seen = topic.multicast.last_received();
  // A sole replica stays empty until it is recovered. A restart would otherwise take it for a rescued one.
  if (!seen || (topic.replication->lost && topic.replication->set.size() == 1)) return;
  Holder& log = *topic.replication->holder;
  const StreamTag tag = topic.streams[seen->stream].tag();
  if (log.lacks(tag, {seen->batch.first, seen->batch.last()}) &&
      !topic.multicast.verify_last_received(from, peer_.fx))
    return;
  if (!check_repeat(peer_, topic, from, memory_)) return;
  // A voter must not acknowledge an event that its log has no room to number.
  const OrderVoter* voter = topic.voter();
  const bool is_new = !log.kept().find(tag);
  const bool log_full = voter && is_new && !voter->log().has_room_for(topic.streams[seen->stream].key()) &&
                        voter->log().streams() >= ordered_streams_max(peer_, topic);
  if (log_full || !log.has_room_for(tag)) {
    send_no_room(peer_.links, topic.tag, seen->batch,
                 log_full ? wire::StreamLimit::sequencer : wire::StreamLimit::replica,
                 log_full ? voter->log().streams() : log.kept().size(), peer_.fx);
    return peer_.fx.drop(DropReason::streams_full, topic.tag, seen->batch.publisher, seen->batch.count);
  }
  store(now, topic, tag, seen->batch, seen->bytes);
  // Repair may have given up on earlier events while no catch-up could want them.
  const Stream& stream = topic.streams[seen->stream];
  const Seq hole = next(log.stored_upto(tag));
  if (const Seq before = seq_before(seen->batch.first);
      before > Seq{} && stream.frontier() > Seq{} && (is_new || log.lacks(tag, {hole, hole})))
    topic.replication->catch_up->want(now, tag, stream.key(), std::min(before, stream.frontier()));
  log.tell(peer_.fx);
}

// A voter syncs a batch together with its entry. The leader makes that entry now, and a follower awaits it.
void ReplicaStorage::store(Time now, TopicState& topic, StreamTag stream, const wire::BatchView& batch,
                           const EventRef& bytes) {
  Holder& log = *topic.replication->holder;
  const SeqRange events{batch.first, batch.last()};
  const StreamKey key{batch.publisher, batch.incarnation};
  const OrderVoter* voter = topic.on_disk() ? topic.voter() : nullptr;
  const bool needs_entry = voter && voter->log().numbered(key) < events.first && log.lacks(stream, events);
  log.keep(now, stream, batch, bytes, journal_of(topic), peer_.fx);
  if (!needs_entry || log.lacks(stream, events)) return;
  // A longer write gains from an early start.
  constexpr std::size_t delayed_bytes_max = std::size_t{16} << 10;
  if (!voter->is_leader() && bytes.size() <= delayed_bytes_max) disk_journal_.defer_last();
  if (!voter->is_leader() || disk_journal_.is_full() || disk_journal_.is_stalled(now) ||
      topic.ordering->scan.running())
    return;
  std::vector<wire::Condition> conditions;
  wire::each_condition(batch, [&](const wire::Condition& condition) { conditions.push_back(condition); });
  topics_.edit_voter(topic)->on_writing(key, events, conditions);
}

void ReplicaStorage::count_own_copy(TopicState& topic) {
  if (topic.on_disk() && topic.replication->lost) return;
  const Seq upto = topic.replication->holder->stored_upto(topic.multicast.own_tag());
  topic.replication->settling.on_held(peer_.self.id, upto, peer_.fx);
}

void ReplicaStorage::release(const TopicState& topic) {
  if (topic.replica()) memory_.forget(topic.id);
}

void ReplicaStorage::serve_pull(const LinkInfo& from, TopicState& topic) {
  if (const auto& own = topic.multicast.pull_server().own_read(); own && topic.replication)
    if (const auto batches = topic.replication->settling.unsettled_batches(*own); !batches.empty())
      topic.multicast.pull_server().send_batches(from.id, batches, peer_.fx);
  const auto& unread = topic.multicast.pull_server().store_read();
  if (!topic.replica() || !unread) return;
  if (topic.on_disk()) {
    if (topic.replication->holder->read(from.id, unread->stream, unread->range, peer_.fx)) return;
    return topic.multicast.pull_server().send_busy(from, peer_.fx);
  }
  const KeptStream* kept = topic.replication->holder->kept().find(unread->stream);
  if (!kept) return;
  std::vector<EventRef> batches;
  memory_.read(topic.id, kept->key, unread->range, batches);
  if (batches.empty())
    topic.multicast.pull_server().send_have_not(from.id, unread->stream, unread->range, peer_.fx);
  else
    topic.multicast.pull_server().send_batches(from.id, batches, peer_.fx);
}

bool ReplicaStorage::on_read(Time now, TopicState& topic, const ReadWish& wish, const ReadAnswer& answer) {
  static_assert(VouchServer::store_reader != Trimmer::reader);
  if (wish.reader == VouchServer::store_reader) {
    topic.multicast.on_store_read(now, wish.ranges.front(), answer, peer_.fx);
    return true;
  }
  if (wish.reader == RepeatCheck::reader && wish.to == LinkId{}) {
    on_repeat_read(peer_, topic, wish.ranges.front(), answer);
    return true;
  }
  if (wish.reader == Trimmer::reader && wish.to == LinkId{}) {
    TopicState& trimmed = topic.application_topic();
    if (trimmed.history_server) trimmed.history_server->trimmer.on_read(now, wish.ranges.front(), answer);
    return true;
  }
  if (wish.index_generation > 0) {
    const TopicRecord* record = peer_.directory.find(topic.application_topic().tag);
    const auto was_voter = [&](const PeerId& peer) { return record && record->had(peer); };
    topic.history_server->index.on_read(wish, answer, was_voter, peer_.slabs, peer_.fx);
    return true;
  }
  if (wish.reader != ReaderId{}) {
    if (wish.to == LinkId{} || peer_.links.find(wish.to))
      topic.history_server->teller.on_read(wish, answer, topic.replication->holder->kept(), peer_.fx);
    return true;
  }
  topic.replication->holder->on_read(wish.to);
  if (!peer_.links.find(wish.to)) return false;
  const StreamSpan& span = wish.ranges.front();
  const SeqRange range{next(span.from), span.upto};
  if (answer.batches.empty() && (answer.failed || !answer.damaged.empty()))
    topic.multicast.pull_server().send_busy(*peer_.links.find(wish.to), peer_.fx);
  else if (answer.batches.empty())
    topic.multicast.pull_server().send_have_not(
        wish.to, peer_.stream_tag(topic.id, {span.publisher, span.incarnation}), range, peer_.fx);
  else
    topic.multicast.pull_server().send_batches(wish.to, answer.batches, peer_.fx);
  return true;
}

void ReplicaStorage::on_store_failed(Time now) {
  disk_journal_.fail();
  for (const auto& topic : topics_.all()) {
    if (!topic->on_disk()) continue;
    if (OrderVoter* voter = topics_.edit_voter(*topic)) voter->set_can_store(now, false);
  }
}

void ReplicaStorage::on_store_replaced(Incarnation store) {
  disk_journal_.restart();
  recovered_.clear();
  made_by_.reset();
  replacement_ = store;
}

void ReplicaStorage::flush_memory(Time now) {
  if (const auto writes = memory_journal_.take(now)) apply(now, memory_journal_, memory_.keep(*writes));
}

void ReplicaStorage::flush_disk(Time now) {
  if (peer_.leaving) disk_journal_.end_deferral();
  disk_journal_.flush(now, peer_.fx);
}

Time ReplicaStorage::next_deadline() const {
  return std::min(disk_journal_.next_deadline(), memory_journal_.next_deadline());
}

void ReplicaStorage::on_deadline(Time now) {
  disk_journal_.on_deadline(now);
  memory_journal_.on_deadline(now);
}

// Passes each completed write to the machine that waits for it.
void ReplicaStorage::apply(Time now, Journal& journal, const Persisted& answer) {
  std::vector<TopicState*> advanced;
  const auto on_write = [&](const Journal::Asked& write, std::optional<Refusal> refused) {
    if (write.stream == StreamTag{} && write.order == 0 && write.word == 0 && !write.is_list)
      return outbox_written_(now, write, refused.has_value());
    const TopicState* found = topics_.find(write.topic);
    if (!found || !found->replica()) return;
    if (write.order != 0) {  // the voter may acknowledge a record of its log once it is on disk
      if (OrderVoter* voter = topics_.edit_voter(*found)) voter->on_synced(now, write.order, peer_.fx);
      return;
    }
    TopicState* const topic = &topics_.edit(*found);
    if (write.is_list) {
      if (write.log == topic->replication->holder->log()) topic->replication->holder->on_listed(!refused);
      return;
    }
    if (write.word > 0) return topic->replication->succession->on_saved(write.word, !refused, peer_.fx);
    topic->replication->holder->on_stored(now, write, refused);
    if (OrderVoter* voter = topic->voter()) voter->set_can_store(now, refused != Refusal::disk_full);
    tell_publisher_of_room(peer_, *topic, write, refused == Refusal::disk_full);
    if (refused) peer_.fx.drop(DropReason::store_refused, write.topic, peer_.self.id, write.range.count());
    if (std::ranges::find(advanced, topic) == advanced.end()) advanced.push_back(topic);
  };
  const auto on_cursor = [&](const Journal::Saved& saved, bool kept) {
    TopicState* topic = topics_.edit(saved.topic);
    if (topic && topic->history_server) topic->history_server->cursors.on_saved(saved, kept, peer_.fx);
  };
  journal.on_persisted(answer, on_write, on_cursor);
  apply_retention(now, answer);
  for (const StreamDamage& damage : answer.damage)
    if (TopicState* topic = topics_.edit(tag_of(damage.topic)); topic && topic->replica()) {
      const StreamKey key{damage.publisher, damage.incarnation};
      const StreamTag tag = peer_.stream_tag(damage.topic, key);
      if (Holder& log = *topic->replication->holder; log.kept().knows(tag) || log.add_stream(tag, key))
        topic->replication->catch_up->on_damage(now, tag, damage.events);
    }
  journal.on_answer(now, answer);
  for (TopicState* topic : advanced) {
    count_own_copy(*topic);
    topic->replication->holder->tell(peer_.fx);
    topics_.schedule_sequencer(*topic);
  }
}

// A replica neither fetches nor offers events that retention has evicted.
void ReplicaStorage::apply_retention(Time now, const Persisted& answer) {
  for (const FloorRaised& raised : answer.floors) {
    TopicState* topic = topics_.edit(tag_of(raised.topic));
    if (!topic || !topic->replica()) continue;
    const StreamKey key{raised.publisher, raised.incarnation};
    const StreamTag tag = peer_.stream_tag(raised.topic, key);
    if (topic->transfers_state()) {
      topic->replication->holder->on_floor(tag, raised.floor);
      if (topic->contract().hold != Hold::checkpoint) continue;
      if (OrderVoter* voter = topic->voter(); voter && !topic->on_disk())
        voter->set_can_store(now, !memory_.is_full());
      topics_.schedule_sequencer(*topic);
      continue;
    }
    topic->replication->holder->let_go(tag, raised.floor);
    if (OrderVoter* voter = topic->voter()) voter->on_evicted(key, raised.floor);
  }
}

}  // namespace boato
