// SPDX-License-Identifier: Apache-2.0
#include "overlay/core/outbox/disk_outbox.hpp"

#include "overlay/core/base/topic_state.hpp"
#include "overlay/multicast/base/common.hpp"
#include "overlay/parse/restore_topic.hpp"
#include "overlay/past/reading.hpp"
#include "overlay/roster/roster_machine.hpp"
#include "overlay/wire/contract.hpp"

#include <algorithm>
#include <array>

namespace boato {
namespace {

constexpr std::size_t outbox_unsynced_max = std::size_t{4} << 20;
// A link that ends wastes what is in flight.
constexpr std::uint64_t outbox_window = std::uint64_t{512} << 10,
                        outbox_window_congested = std::uint64_t{64} << 10;
constexpr Duration outbox_resend_after = std::chrono::seconds{3},
                   outbox_ask_every = std::chrono::milliseconds{250};

constexpr Duration outbox_absorbs_after = std::chrono::seconds{1};
constexpr Duration outbox_stalled_after = std::chrono::seconds{60};
constexpr Duration outbox_awaits_all_for = std::chrono::seconds{5};

// In an ordered log, a stream has its numbers before the next one is sent.
bool is_plain_fifo(const Contract& contract) {
  return contract.order == Order::fifo && !wire::is_decided(contract);
}

bool reaches_replica_quorum(const TopicState& topic) {
  return topic.replication->links.reachable() >= topic.replication->set.quorum();
}

}  // namespace

DiskOutbox::DiskOutbox(PeerContext& peer, TopicTable& topics, ReplicaStorage& storage,
                       DeliveryPipeline& delivery, TopicManager& manager, PublishPath& publisher)
    : peer_{peer},
      topics_{topics},
      journal_{storage.disk_journal()},
      delivery_{delivery},
      manager_{manager},
      publisher_{publisher} {
  storage.set_outbox([this](Time now, const Journal::Asked& write, bool is_refused) {
    if (const auto at = entries_.find(write.topic); at != entries_.end())
      at->second.log.on_written(now, write.range, is_refused);
  });
}

void DiskOutbox::recover(std::vector<StoredTopic>& stored) {
  std::erase_if(stored, [&](const StoredTopic& topic) {
    std::optional<OutboxLog> log = OutboxLog::recover(journal_, peer_.self, topic);
    if (!log) return false;
    const TopicTag tag = tag_of(log->topic());
    active_.insert(tag);
    entries_.emplace(tag, Entry{std::move(*log)}).first->second.awaits_restore = true;
    return true;
  });
}

void DiskOutbox::on_store_replaced() {
  for (auto& [tag, entry] : entries_) entry.log.on_store_replaced();
}

void DiskOutbox::on_read(Time now, const ReadWish& wish, const ReadAnswer& answer) {
  if (const auto at = entries_.find(wish.topic); at != entries_.end())
    at->second.log.on_read(now, wish, answer, peer_.slabs);
}

// --- Accepting.

// A peer whose outbox was switched off still keeps the order of what it holds.
bool DiskOutbox::takes(const TopicState& topic) const {
  return topic.on_disk() && ((peer_.self.flags & wire::flag_outbox) != 0 || active_.contains(topic.tag));
}

bool DiskOutbox::holds_back(const TopicState& topic) const {
  const auto at = entries_.find(topic.tag);
  if (at != entries_.end() && (at->second.log.has_unsent() || at->second.awaits_restore)) return true;
  // A dead link can stay open for minutes, so backpressure applies only while replicas confirm events.
  if (at != entries_.end() && at->second.is_standing && !publisher_.has_room(topic.tag, false)) return true;
  if (moved_to(topic.tag)) return true;
  if (topic.roster().has_sponsor() && !topic.multicast.caster().entry()) return true;
  if (topic.ordering && !topic.channel().multicast.started()) return true;
  // The members on this side of a partition go on getting events, as far as memory allows.
  return !reaches_replica_quorum(topic) &&
         (peer_.links.size() == 0 || !topic.replication->settling.has_room());
}

bool DiskOutbox::has_room(const TopicState& topic, bool for_little) const {
  const auto at = entries_.find(topic.tag);
  return (at == entries_.end() ||
          (at->second.log.unsynced_bytes() < outbox_unsynced_max && !at->second.log.has_moved_current())) &&
         (holds_back(topic) || publisher_.has_room(topic.tag, for_little));
}

OutboxLog& DiskOutbox::log_of(Time now, const TopicState& topic) {
  if (!entries_.contains(topic.tag))
    entries_.emplace(topic.tag, Entry{OutboxLog{journal_, peer_.self, topic.id, topic.name}});
  follow_topic(now, entries_.at(topic.tag));
  return entries_.at(topic.tag).log;
}

// A batch can wait here until a signed declaration has replaced an unsigned one, so every batch is signed.
bool DiskOutbox::publish(Time now, TopicState& topic, wire::BatchBuilder& batch, Seq first) {
  BOATO_CHECK(first == next(last_accepted(topic)));
  OutboxLog& log = log_of(now, topic);
  const bool waits = holds_back(topic);
  const bool names_predecessor = first == Seq{1} && is_plain_fifo(topic.contract());
  const EventRef bytes =
      publisher_.sign(now, topic, batch, first, names_predecessor ? log.predecessor() : std::nullopt);
  log.append(bytes);
  active_.insert(topic.tag);
  if (!waits) return publisher_.send(now, topic, log.take_next(peer_.slabs));
  deliver_locally(now, topic, bytes);
  return true;
}

// The batches would otherwise overtake the streams of earlier boots, and a crash would leave a hole below the
// later events of their own stream.
bool DiskOutbox::adopt(Time now, TopicState& topic, std::span<const EventRef> batches) {
  if (batches.empty() || !takes(topic)) return false;
  OutboxLog& log = log_of(now, topic);
  if (log.current() || log.has_moved_current()) return false;
  for (const EventRef& batch : batches) log.append(publisher_.with_signature(topic, batch));
  active_.insert(topic.tag);
  if (topic.ordering) return true;
  topic.delivery.published(now, topic.multicast.own_tag(), log.current()->last);
  topic.own_stream.note_held_back(log.current()->last);
  return true;
}

// Multicast does not get the batch yet. Other members would learn of it, and fetch it before its turn.
void DiskOutbox::deliver_locally(Time now, TopicState& topic, const EventRef& bytes) {
  if (topic.ordering) return;
  const wire::BatchView batch = wire::view_of(bytes.bytes());
  topic.delivery.published(now, topic.multicast.own_tag(), batch.last());
  const auto own =
      topic.streams.find_or_add(now, {batch.publisher, batch.incarnation}, StreamSet::Room::reserved);
  if (own.found == StreamSet::Found::full) return;
  topic.own_stream.note_held_back(batch.last());
  if (topic.uses.delivers())
    topic.delivery.on_batch(now, {own.index, &batch, &bytes, 0},
                            std::array{SeqRange{batch.first, batch.last()}}, peer_.fx);
}

Seq DiskOutbox::last_accepted(const TopicState& topic) const {
  const auto at = entries_.find(topic.tag);
  const OutboxLog::Backlog* current =
      at != entries_.end() && takes(topic) ? at->second.log.current() : nullptr;
  return std::max(topic.own_stream.last(), current ? current->last : Seq{});
}

std::uint64_t DiskOutbox::unsafe_events(TopicTag tag) const {
  const auto at = entries_.find(tag);
  const OutboxLog::Backlog* current = at != entries_.end() ? at->second.log.current() : nullptr;
  return current ? current->last.raw() - std::max(current->synced, current->released).raw() : 0;
}

// An expired event in an ordered log could split a group, or be no operation of a queue.
void DiskOutbox::make_room() {
  while (peer_.config.outbox_drops_oldest && bytes() > peer_.config.outbox_bytes_max) {
    OutboxLog* oldest = nullptr;
    for (const TopicTag tag : active_) {
      OutboxLog& log = entries_.at(tag).log;
      const TopicState* topic = topics_.find(entries_.at(tag).destination());
      if (topic && !topic->ordering && log.bytes() > 0 &&
          (!oldest || log.view().oldest_us < oldest->view().oldest_us))
        oldest = &log;
    }
    if (!oldest || !oldest->drop_oldest()) return;
  }
}

// --- Following a topic.

void DiskOutbox::follow_topic(Time now, Entry& entry) {
  OutboxLog& log = entry.log;
  const TopicRecord* record = peer_.directory.find(log.name());
  const TopicTag before = entry.destination();
  const auto is_own = [&](TopicTag tag) { return tag == before || tag == tag_of(log.topic()); };
  if (!record || record->contract.durability != Durability::disk ||
      (!is_own(record->tag) && !is_own(record->succeeds)))
    return;
  if (log.set_home(record->id, record->genesis_hash, is_plain_fifo(record->contract))) {
    if (before != record->tag && std::exchange(entry.holds_topic, false) && topics_.find(before))
      manager_.close(now, before, Use::publish, std::nullopt);
    if (const TopicState* topic = topics_.find(record->tag)) log.resume_current(topic->own_stream.last());
    entry.held.clear();
    entry.decided.clear();
    entry.resends = 0;
    entry.progress_at = never;
    entry.awaits_restore = true;
  }
  // The restore must be the only publisher, because it gives the events of the backup their former numbers.
  entry.awaits_restore =
      entry.awaits_restore && record->is_restored() &&
      (!(peer_.self.is_leaf() ? peer_.watches.want(now, restore_topic) : peer_.bootstrapped()) ||
       peer_.directory.find(restore_topic));
}

std::optional<TopicTag> DiskOutbox::moved_to(TopicTag topic) const {
  for (const TopicTag tag : active_)
    if (const Entry& entry = entries_.at(tag);
        tag != topic && entry.destination() == topic && !entry.log.empty())
      return tag;
  return std::nullopt;
}

DiskOutbox::Entry* DiskOutbox::sender_to(TopicTag topic) {
  const TopicTag tag = moved_to(topic).value_or(topic);
  return active_.contains(tag) ? &entries_.at(tag) : nullptr;
}

// --- Sending.

void DiskOutbox::finish_step(Time now) {
  if (active_.empty()) return;
  make_room();
  for (const TopicTag tag : active_) follow_topic(now, entries_.at(tag));
  std::erase_if(active_, [&](TopicTag tag) { return !advance(now, tag, entries_.at(tag)); });
}

std::string DiskOutbox::obstacle(Time now, const Entry& entry) const {
  const TopicTag tag = entry.destination();
  const TopicRecord* record = peer_.directory.find(tag);
  if (!record)
    return peer_.directory.find_removed(tag) || peer_.bootstrapped() ? "the topic was removed" : "";
  if (peer_.directory.find(record->name) != record) return "another topic has taken its name";
  if (record->contract.durability != Durability::disk)
    return "an older declaration has made it a memory topic";
  const Rights* rights = peer_.access.valid_grant(now, peer_.self.id);
  const bool is_allowed =
      peer_.access.allows(now, peer_.self.id, Right::publish, record->name) ||
      (rights && (peer_.domains.has(record->name) || record->contract.hold == Hold::checkpoint));
  if (!is_allowed) return "this peer has no grant to publish in the topic";
  const TopicState* topic = topics_.find(tag);
  if (const OutboxLog::Backlog* current = entry.log.current();
      current && current->sent != (topic ? topic->own_stream.last() : Seq{}))
    return "the topic was closed: restart this peer";
  return {};
}

void DiskOutbox::watch_progress(Time now, Entry& entry) const {
  const OutboxLog::Backlog* stream = entry.log.front();
  const auto progress =
      stream ? std::pair{stream->incarnation, stream->released} : std::pair<Incarnation, Seq>{};
  const bool has_moved = std::exchange(entry.progress, progress) != progress;
  if (has_moved) entry.moved_at = now;
  entry.is_standing = stream && now - entry.moved_at >= outbox_absorbs_after;
  if (!stream || peer_.membership.active().empty())
    entry.progress_at = never;
  else if (has_moved || entry.progress_at == never ||
           std::ranges::any_of(peer_.links.all(), &LinkInfo::congested))
    entry.progress_at = now;
}

// It reports what no rule of obstacle() explains. The outbox keeps trying.
std::string DiskOutbox::stall(Time now, const Entry& entry) const {
  if (entry.progress_at == never || now - entry.progress_at < outbox_stalled_after) return {};
  const TopicState* topic = topics_.find(entry.destination());
  if (entry.awaits_restore) return "a restore is unfinished";
  if (!topic || !topic->on_disk()) return "this peer cannot open the topic";
  return reaches_replica_quorum(*topic) ? "the replicas have confirmed none of them for a minute"
                                        : "no majority of the replicas has been reachable for a minute";
}

bool DiskOutbox::advance(Time now, TopicTag own, Entry& entry) {
  OutboxLog& log = entry.log;
  const TopicTag tag = entry.destination();
  const TopicRecord* record = peer_.directory.find(tag);
  if (!record && peer_.self.is_leaf() && !log.empty()) peer_.watches.want(now, log.name());
  entry.holds_topic = entry.holds_topic && topics_.find(tag);
  if (record && !log.empty() && !peer_.leaving && obstacle(now, entry).empty()) {
    if (TopicState* opened =
            entry.holds_topic ? nullptr : manager_.ensure_open(now, *record, peer_.self.id)) {
      entry.holds_topic = true;
      opened->uses.add(Use::publish, std::nullopt);
      manager_.apply_uses(now, *opened);
    }
    if (const TopicState* topic = topics_.find(tag); topic && topic->on_disk()) {
      if (log.front() == log.current())
        settle_current(now, *topic, entry);
      else
        settle_earlier(now, *topic, entry);
      if (!entry.awaits_restore && moved_to(tag).value_or(tag) == own) send_backlog(now, *topic, entry);
    }
  }
  log.run(now, peer_.fx);
  watch_progress(now, entry);
  if (const OutboxLog::Backlog* current = log.current();
      current && entry.reported < std::max(current->synced, current->released)) {
    entry.reported = std::max(current->synced, current->released);
    peer_.fx.tell({TopicNotice::Kind::accepted, tag, {}, entry.reported.raw(), {}});
  }
  if (!log.empty()) return true;
  if (std::exchange(entry.holds_topic, false)) manager_.close(now, tag, Use::publish, std::nullopt);
  return false;
}

void DiskOutbox::send_backlog(Time now, const TopicState& open, Entry& entry) {
  OutboxLog& log = entry.log;
  if (!log.has_unsent() || !topics_.ready(open.tag) || !reaches_replica_quorum(open) ||
      (open.roster().has_sponsor() && !open.multicast.caster().entry()))
    return;
  const bool is_congested = std::ranges::any_of(peer_.links.all(), &LinkInfo::congested);
  while (log.bytes_in_flight() < (is_congested ? outbox_window_congested : outbox_window) &&
         publisher_.has_room(open.tag, false)) {
    const EventRef batch = log.take_next(peer_.slabs);
    if (!batch) return;
    TopicState& topic = topics_.edit(open);
    entry.resend_at = now + peer_.rng.jitter(outbox_resend_after * (1 << std::min(entry.resends, 4U)));
    if (log.front() != log.current()) {
      send_earlier(now, topic, batch);
      if (std::exchange(entry.is_rewound, false)) push_to_replicas(topic, batch);
      continue;
    }
    if (!publisher_.send(now, topic, batch, static_cast<bool>(topic.ordering))) return;
    for (auto& reading : topic.readers.plain())
      if (reading->takes()) reading->reader.on_live(now, wire::view_of(batch.bytes()), batch, 0, peer_.fx);
  }
}

// The local subscribers would otherwise fetch the batch from the other members.
void DiskOutbox::send_earlier(Time now, TopicState& topic, const EventRef& batch) {
  topic.multicast.send_earlier(now, batch, peer_.fx);
  if (!topic.wants_events()) return;
  LinkInfo self;
  self.peer = peer_.self.id;
  if (const Arrived* arrived = topic.multicast.on(now, self, wire::Repair{topic.tag}, batch, peer_.fx))
    delivery_.on_batch(now, topic, *arrived);
}

// Multicast does not forward a repeated batch, and only a repeat makes a replica say again what it holds.
void DiskOutbox::push_to_replicas(const TopicState& topic, const EventRef& batch) {
  const PeerId* parent = peer_.links.parent() ? &peer_.links.parent()->peer : nullptr;
  for (const PeerId& replica : topic.replication->set.voters())
    if (const LinkInfo* link = peer_.links.find(replica); link && !(parent && *parent == replica))
      peer_.fx.send(link->id, Flow::repair, wire::Repair{topic.tag, false}, batch);
}

void DiskOutbox::on(Time now, const LinkInfo& from, const wire::Held& message) {
  Entry* sender = sender_to(message.topic);
  const TopicRecord* record = sender ? peer_.directory.find(message.topic) : nullptr;
  if (!record || !record->replicas.has(from.peer) || message.configuration > record->configuration()) return;
  Entry& entry = *sender;
  if (entry.log.front() == entry.log.current()) return;
  std::erase_if(entry.held, [&](const auto& word) { return !peer_.links.find(word.first.second); });
  HaveReader reader{message.streams};
  for (HaveEntry stream; reader.next(stream);) {
    if (std::exchange(entry.held[{stream.tag, from.id}], stream.upto) >= stream.upto) continue;
    entry.resends = 0;
    entry.resend_at = now + outbox_resend_after;
  }
}

void DiskOutbox::on(Time, const LinkInfo& from, const wire::Decided& message) {
  Entry* sender = sender_to(message.topic);
  const TopicRecord* record = sender ? peer_.directory.find(message.topic) : nullptr;
  if (!record || message.asks || !record->replicas.has(from.peer)) return;
  HaveReader reader{message.streams};
  for (HaveEntry stream; reader.next(stream);) {
    Seq& decided = sender->decided[stream.tag];
    decided = std::max(decided, stream.runs.empty() ? stream.upto : stream.runs[0].last);
  }
}

// A leader that lags could number the next stream first. The last event therefore stays until it has its
// number, and the next process waits for it too.
bool DiskOutbox::awaits_number(Time now, const TopicState& topic, Entry& entry) {
  const OutboxLog::Backlog& stream = *entry.log.front();
  const StreamTag tag = peer_.stream_tag(topic.id, {peer_.self.id, stream.sent_as()});
  if (!topic.ordering || entry.decided[tag].raw() + stream.base().raw() >= stream.last.raw()) return false;
  if (now < entry.ask_at) return true;
  entry.ask_at = now + outbox_ask_every;
  std::vector<LinkId> links;
  for (const PeerId& replica : topic.replication->set.voters())
    if (const LinkInfo* link = peer_.links.find(replica)) links.push_back(link->id);
  if (!links.empty())
    peer_.fx.send(links[peer_.rng.index(links.size())], Flow::control,
                  wire::Decided{topic.tag, true, SingleHaveEntry{tag, {}, {}}.bytes()});
  return true;
}

void DiskOutbox::settle_current(Time now, const TopicState& topic, Entry& entry) {
  const Settling& settling = topic.replication->settling;
  const Seq stored{topic.own_stream.last().raw() - settling.unsettled()}, last = entry.log.front()->last;
  // The announcement of the number usually makes a question unnecessary.
  if (stored < last) entry.ask_at = now + outbox_ask_every;
  const bool keeps_last = stored >= last && settling.decided() < last && awaits_number(now, topic, entry);
  entry.log.release(keeps_last ? seq_before(last) : stored);
}

void DiskOutbox::settle_earlier(Time now, const TopicState& topic, Entry& entry) {
  const OutboxLog::Backlog& stream = *entry.log.front();
  const StreamTag tag = peer_.stream_tag(topic.id, {peer_.self.id, stream.sent_as()});
  const auto unmoved = [&](Seq seq) { return Seq{seq.raw() + stream.base().raw()}; };
  const wire::ReplicaSet& replicas = topic.replication->set;
  std::vector<Seq> held;
  std::size_t linked = 0;
  for (const PeerId& replica : replicas.voters()) {
    const LinkInfo* link = peer_.links.find(replica);
    linked += link ? 1 : 0;
    held.push_back(link ? entry.held[{tag, link->id}] : Seq{});
    if (link && peer_.links.is_sending(topic.tag, *link))
      entry.resend_at = std::max(entry.resend_at, now + outbox_resend_after);
  }
  std::ranges::sort(held, std::greater{});
  Seq stored = unmoved(held[replicas.quorum() - 1]);
  if (stored < stream.sent && now >= entry.resend_at && linked >= replicas.quorum()) {
    ++entry.resends;
    entry.resend_at = never;
    entry.is_rewound = true;
    entry.log.rewind(stored);
  }
  if (stored >= stream.last && awaits_number(now, topic, entry)) stored = seq_before(stream.last);
  // Without a predecessor, a replica serves the streams in the order in which it has got them.
  if (unmoved(held.back()) >= stream.last) {
    entry.awaits_all_until = never;
  } else if (stored >= stream.last && is_plain_fifo(topic.contract()) && entry.log.next_lacks_predecessor()) {
    entry.awaits_all_until = std::min(entry.awaits_all_until, now + outbox_awaits_all_for);
    if (now < entry.awaits_all_until) stored = seq_before(stream.last);
  }
  entry.log.release(stored);
}

// --- Inspection.

bool DiskOutbox::is_nearly_done(Time now) const {
  return std::ranges::any_of(active_, [&](TopicTag tag) {
    const Entry& entry = entries_.at(tag);
    const TopicState* topic = topics_.find(entry.destination());
    return topic && topic->on_disk() && !entry.log.has_unsent() && reaches_replica_quorum(*topic) &&
           obstacle(now, entry).empty();
  });
}

std::uint64_t DiskOutbox::bytes() const {
  std::uint64_t sum = 0;
  for (const TopicTag tag : active_) sum += entries_.at(tag).log.bytes();
  return sum;
}

std::vector<OutboxView> DiskOutbox::views(Time now) const {
  std::vector<OutboxView> all;
  for (const auto& [tag, entry] : entries_) {
    OutboxView view = entry.log.view();
    if (view.events > 0) view.obstacle = obstacle(now, entry);
    if (view.events > 0 && view.obstacle.empty()) view.obstacle = stall(now, entry);
    if (view.events > 0 || view.dropped > 0) all.push_back(std::move(view));
  }
  return all;
}

std::optional<ReadWish> DiskOutbox::read_after(TopicTag tag, Incarnation incarnation, Seq seq) {
  const auto at = entries_.find(tag);
  auto wish = at != entries_.end() ? at->second.log.read_after(incarnation, seq) : std::nullopt;
  if (wish) peer_.fx.read(ReadWish{*wish});
  return wish;
}

void DiskOutbox::discard(Time now, TopicTag tag) {
  const auto at = entries_.find(tag);
  if (at == entries_.end()) return;
  const TopicRecord* record = peer_.directory.find(at->second.destination());
  if (record && record == peer_.directory.find(record->name)) {
    // The empty events that stand for dropped ones would be stuck as well, and block those behind them.
    if (!stall(now, at->second).empty()) at->second.log.drop_earlier();
    while (at->second.log.drop_oldest()) {
    }
    return;
  }
  at->second.log.erase();
  entries_.erase(at);
  active_.erase(tag);
}

}  // namespace boato
