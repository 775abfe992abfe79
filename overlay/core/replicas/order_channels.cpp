// SPDX-License-Identifier: Apache-2.0
#include "overlay/core/replicas/order_channels.hpp"

#include "overlay/core/base/mutants.hpp"
#include "overlay/core/base/topic_state.hpp"
#include "overlay/core/replicas/key_conditions.hpp"
#include "overlay/core/replicas/stored_announcements.hpp"
#include "overlay/core/replicas/voter_releases.hpp"
#include "overlay/membership/genesis.hpp"
#include "overlay/multicast/repair/retirement.hpp"
#include "overlay/past/reading.hpp"
#include "overlay/roster/roster_machine.hpp"
#include "overlay/sequencer/order_voter.hpp"

#include <algorithm>
#include <array>
#include <utility>
#include <vector>

namespace boato {
namespace {

constexpr std::uint64_t channel_spare_bytes = std::uint64_t{1} << 20;
// A restarted voter waits this long to learn the current sequence number. The other voters may be gone.
constexpr Duration position_timeout = std::chrono::seconds{3};
}  // namespace

// The id depends on the first voters. A competing creation record therefore has another channel, and a
// reconfiguration keeps the channel.
TopicRecord OrderChannels::channel_record(const TopicRecord& topic) const {
  const std::vector<std::byte> voters =
      (BOATO_MUTANT(mutant::new_voters_use_new_channel) ? topic.replicas : topic.founders).packed();
  const std::array<Bytes, 2> parts{view(topic.id), voters};
  TopicRecord channel;
  channel.id = TopicId{peer_.self.crypto->hash(personal("boato/1 order"), parts).raw};
  channel.tag = tag_of(channel.id);
  channel.name = topic.name;
  channel.contract = topic.contract;
  channel.contract.order = Order::none;
  channel.contract.reliability = Reliability::reliable;
  // Sequence numbers must outlive their events. A batch of numbers can be as frequent and as large as a batch
  // of events.
  if (channel.contract.retain_bytes > 0)
    channel.contract.retain_bytes = 2 * topic.contract.retain_bytes + channel_spare_bytes;
  if (channel.contract.retain_count > 0) channel.contract.retain_count = 2 * topic.contract.retain_count;
  channel.replicas = topic.replicas;
  channel.contract.note.clear();
  channel.contract.signing = Signing::publisher;  // Only the voters can give sequence numbers.
  channel.founders = topic.founders;
  channel.founder_incarnations = topic.founder_incarnations;
  for (const ReplicaChange& change : topic.changes)
    channel.changes.push_back({change.replicas, {}, change.number, change.places});
  return channel;
}

void OrderChannels::open(Time now, TopicState& topic, const TopicRecord& record) {
  const TopicRecord channel = channel_record(record);
  topic.ordering.emplace(topics_.insert(now, channel, &topic));
  replicas_.open_log(now, topic.channel(), channel);
  if (topic.replica() && topic.replication->set.has(peer_.self.id)) start_voter(now, topic, record);
  if (!topic.on_disk() || !read_last_announcements(topic, peer_.fx)) return;
  if (OrderVoter* voter = topic.voter()) voter->set_checks_announcements(!voter->committed().empty());
  if (topic.channel().multicast.mark() == 0) topic.ordering->await_position(now + position_timeout);
}

void OrderChannels::continue_own_stream(Time now, TopicState& topic) {
  TopicState& channel = topic.channel();
  const auto end = stream_ends_.extract(channel.tag);
  if (!end) return;
  const auto own =
      channel.streams.find_or_add(now, {peer_.self.id, peer_.self.incarnation}, StreamSet::Room::reserved);
  BOATO_CHECK(own.found != StreamSet::Found::full);
  channel.streams.skip(now, own.index, end.mapped());
  channel.own_stream.continue_after(end.mapped());
}

void OrderChannels::start(Time now, TopicState& topic) {
  TopicState& channel = topic.channel();
  if (channel.role.joined()) return;
  channel.role.join();
  if (topic.multicast.wants_history()) channel.multicast.want_history();
  if (channel.replica()) {
    channel.multicast.start_from_store(now);
    channel.replication->links.start(now);
  } else {
    channel.multicast.begin_receiving(now);
  }
  if (topic.roster().ready()) {  // otherwise RosterDriver does this when the roster is ready
    for (const LinkInfo& link : peer_.links.all())
      channel.multicast.on_member_changed(now, link.peer, peer_.fx);
    channel.multicast.start(now);
    channel.multicast.request_start(now, std::nullopt, peer_.fx);
  }
}

void OrderChannels::close(TopicState& topic) {
  TopicState& channel = topic.channel();
  if (channel.role.joined()) channel.multicast.leave(peer_.fx);
  stream_ends_.erase(channel.tag);
  if (const TopicRecord* record = peer_.directory.find(topic.tag);
      record && record->genesis_hash == topic.replication->founding && !channel.own_stream.empty())
    stream_ends_[channel.tag] = channel.own_stream.last();
  storage_.release(channel);
  topics_.erase(channel);
  topic.ordering.reset();
}

void OrderChannels::delete_removed_logs() {
  std::vector<TopicTag> stored;
  for (const auto& entry : storage_.all_recovered()) stored.push_back(tag_of(entry.first));
  for (const TopicTag tag : stored) delete_removed_log(tag);
}

void OrderChannels::delete_removed_log(TopicTag tag) {
  const TopicRecord* record = peer_.directory.find_removed(tag);
  if (!record || !storage_.recovered(record->id) || record->removed_scope != RemovalScope::all) return;
  storage_.delete_recovered(record->id);
  storage_.delete_recovered(channel_record(*record).id);
}

void OrderChannels::delete_unsigned_log(const TopicRecord& record) {
  const StoredTopic* stored = storage_.recovered(record.id);
  wire::StatementView genesis;
  if (!stored || wire::is_unsigned(record.contract) || stored->genesis.starts_with(text(record.genesis)) ||
      !wire::parse_statement(bytes(stored->genesis), genesis))
    return;
  const auto former = decode_genesis(*peer_.self.crypto, genesis);
  if (!former || !wire::is_unsigned(former->contract)) return;
  storage_.delete_recovered(record.id);
  storage_.delete_recovered(channel_record(*former).id);
  peer_.fx.tell({TopicNotice::Kind::overruled, record.tag, record.creator, 0, {}});
}

void OrderChannels::become_replica(Time now, TopicState& topic, const TopicRecord& record) {
  TopicState& channel = topic.channel();
  if (channel.replica()) return;
  replicas_.open_log(now, channel, channel_record(record), true);
  if (!channel.replica()) return;
  ReplicaManager::fetch_passed_events(now, channel);
  if (!channel.role.joined()) return;
  channel.multicast.start_from_store(now);
  channel.replication->links.start(now);
}

void OrderChannels::become_voter(Time now, TopicState& topic, const TopicRecord& record) {
  become_replica(now, topic, record);
  if (topic.channel().replica() && !topic.voter()) start_voter(now, topic, record);
}

void OrderChannels::abandon_fork(Time now, TopicState& topic, const TopicRecord& record) {
  const OrderVoterView lost = topic.voter()->view();
  const std::uint64_t generation = std::max(lost.generation, topic.known_generation()) + 1;
  topic.ordering->report.receive(generation);
  for (const PeerId& voter : topic.replication->set.voters())
    if (const LinkInfo* link = peer_.links.find(voter); link && (link->flags & wire::flag_lifecycle) != 0)
      peer_.fx.send(link->id, Flow::control, wire::KnownGeneration{topic.channel().tag, true, generation});
  peer_.fx.tell(
      {TopicNotice::Kind::forked,
       topic.tag,
       {},
       lost.number,
       "the replicas of " + topic.name + " gave some numbers up to " + std::to_string(lost.number) +
           " to different events: this replica follows the later log, and its events get new numbers"});
  replicas_.discard_voter_journal(topic);
  start_voter(now, topic, record, topic.voter()->promise_record());
  topic.replication->holder->raise_all();
}

bool OrderChannels::is_outdated(const OrderVoter& voter, const TopicRecord& record) const {
  const bool survivor = wire::is_recovery(record.configuration()) && record.replicas.has(peer_.self.id);
  return !survivor && voter.predates(record.configuration());
}

bool OrderChannels::stored_voter_has_slot(const TopicRecord& record, const StoredTopic& stored) const {
  const StoredTopic* channel = storage_.recovered(channel_record(record).id);
  if (!channel || channel->whole != record.configuration() || stored.order.empty()) return false;
  SequencerConfig config = peer_.config.sequencer;
  config.disk = true;
  OrderVoter voter{config, record.replicas,       peer_.self, peer_.links, record.tag,
                   Rng{0}, record.configuration()};
  return voter.recover(stored.order) && !is_outdated(voter, record) && voter.has_committed_slot();
}

// The voter of a disk topic resumes from its journal.
void OrderChannels::start_voter(Time now, TopicState& topic, const TopicRecord& record,
                                std::vector<std::byte> promise) {
  Ordering& o = *topic.ordering;
  SequencerConfig config = peer_.config.sequencer;
  config.disk = topic.on_disk();
  if (config.disk) config.streams_max = std::min(config.streams_max, 2 * config.disk_streams_kept);
  const auto create = [&] {
    o.start_voter(config, topic.replication->set, peer_.self, peer_.links, topic.tag, peer_.rng.fork("order"),
                  topic.replication->number);
    o.voter()->set_genesis(record.genesis_hash);
    o.voter()->set_first_number(record.first_number);
    resolve_key_conditions(peer_, topic);
    if (promise.empty()) o.voter()->set_founders(record.founder_incarnations);
    o.voter()->limit_starts(!all_voters_have(peer_, topic.replication->set, wire::flag_ranks));
    // The earlier voter of this process has lost its promises with the store.
    const Incarnation life = std::max(
        peer_.rank, topic.on_disk() ? storage_.replacement().value_or(Incarnation{}) : Incarnation{});
    if (life != peer_.self.incarnation) o.voter()->continue_incarnation(life);
  };
  create();
  // The journal must belong to this creation record. It is used only once: a voter that is reopened in the
  // same process has forgotten what it did since start-up.
  StoredTopic* stored = storage_.recovered(record.id);
  const bool same_record = stored && stored->genesis.starts_with(text(record.genesis));
  const auto journal = same_record ? std::exchange(stored->order, {}) : StoredTopic{}.order;
  const auto founder = storage_.unbroken_since(record);
  const bool has_never_voted = founder && *founder != peer_.self.incarnation &&
                               storage_.note_voter(record.id) && journal.empty() &&
                               !(stored && stored->order_is_damaged);
  bool journal_failed = false;
  if (!promise.empty()) {
    BOATO_CHECK(o.voter()->recover(std::span{&promise, 1}));
  } else if (!journal.empty() && !BOATO_MUTANT(mutant::voter_ignores_its_journal)) {
    // A damaged or outdated journal makes it a new incarnation.
    journal_failed = !o.voter()->recover(journal);
    if (journal_failed || is_outdated(*o.voter(), record)) create();
    if (stored->is_rescued && topic.replication->lost) o.voter()->distrust_journal(peer_.rank);
    const OrderVoterView view = o.voter()->view();
    o.announced.resume(view.generation, view.number);
    o.channel().multicast.raise_mark({view.generation, view.number});
    if (peer_.links.size() > 0) o.voter()->ask_for_leader(now, peer_.fx);
  } else {
    if (has_never_voted) o.voter()->continue_incarnation(*founder);
    const std::uint64_t newest = o.channel().multicast.mark();
    o.announced.resume(o.announced.generation(), newest);  // a late voter has not seen the earlier runs
    const bool restarted = record.predates(peer_.self.id, peer_.self.incarnation) && newest == 0;
    if (restarted && topic.delivery.total() && !topic.delivery.total()->begun() &&
        !BOATO_MUTANT(mutant::restarted_voter_starts_at_one))
      o.await_position(now + position_timeout);
  }
  // A store that release 0.3.0 has rescued has events but no journal.
  if (same_record && o.voter()->view().generation == 0)
    o.journal_is_lost =
        stored->order_is_damaged || journal_failed || (stored->whole == 0 && !stored->streams.empty());
  review_log_creation(topic);
  // The topic's record may have a newer configuration than the voter's log.
  o.voter()->propose_voters(now, topic.replication->number, topic.replication->set, true);
  report_listed(now, topic);
  start_scan(now, topic);
  report_stored(now, topic);
  topics_.schedule_sequencer(topic);
}

// Stored announcements prove that a log has existed.
void OrderChannels::review_log_creation(TopicState& topic) {
  if (!topic.on_disk()) return;
  const TopicState& channel = topic.channel();
  const bool had_log = topic.replication->lost || topic.ordering->journal_is_lost ||
                       (channel.replica() && channel.replication->holder->kept().size() > 0);
  const bool is_survivor = wire::is_recovery(topic.replication->number) && !topic.replication->lost;
  std::optional<LogRebuilder>& rebuilder = topic.ordering->rebuilder;
  if (had_log && is_survivor && !rebuilder && channel.replica() && topic.voter()->log().tail() == 0 &&
      topic.replication->set.has(peer_.self.id))
    peer_.fx.read(rebuilder.emplace().next_read(channel.tag, channel.id));
  topic.voter()->set_may_create_log(!had_log || (is_survivor && rebuilder && rebuilder->done()));
}

void OrderChannels::on_announcements(Time now, TopicState& topic, const ReadAnswer& answer) {
  std::optional<LogRebuilder>& rebuilder = topic.ordering->rebuilder;
  const TopicRecord* record = peer_.directory.find(topic.tag);
  if (!rebuilder || !record || !topic.voter()) return;
  if (answer.failed) return rebuilder.reset();  // The voter's next run starts again.
  rebuilder->on_read(*record, answer);
  if (!rebuilder->done()) return peer_.fx.read(rebuilder->next_read(topic.channel().tag, topic.channel().id));
  topics_.schedule_sequencer(topic);
  const auto state = rebuilder->state(topic.replication->holder->kept(), peer_.self);
  if (!state || topic.voter()->log().tail() > 0) return;
  start_voter(now, topic, *record, sequencer::VoterJournal::snapshot_record(*state, peer_.self.incarnation));
  topic.ordering->announced.resume(state->seats.generation, state->number - 1);
  topic.replication->holder->raise_all();
}

void OrderChannels::report_stored(Time now, TopicState& topic) {
  if (topic.ordering->scan.running()) return;
  Replication& r = *topic.replication;
  const OrderLog& log = topic.voter()->log();
  const auto report = [&](const StreamKey& stream, SeqRange held,
                          std::span<const wire::Condition> conditions) {
    const auto stored = [&]() -> const KeptStream& {
      return *r.holder->kept().find(peer_.stream_tag(topic.id, stream));
    };
    // The first events may have expired while there was no quorum. Their numbers give the subscribers a gap.
    if (!topic.transfers_state() && held.first > Seq{1} && log.numbered(stream) == Seq{} &&
        !stored().lost.empty())
      held.first = std::min(held.first, stored().lost.front().first);
    const bool has_list = r.holder->kept().list.end > 0;
    // The list of ended streams says which events of a forgotten stream have had their numbers.
    if (has_list && log.numbered(stream) == Seq{}) held.first = std::max(held.first, next(stored().listed));
    // Without a list, only a running publisher continues a retired stream, behind the expired events.
    if (log.may_be_retired(stream)) {
      if (!has_list && !publisher_may_send(topic.members(), peer_.links, stream)) return;
      held.first = std::max(held.first, next(stored().floor));
    }
    if (held.first > held.last) return;
    while (!conditions.empty() && conditions.front().seq < held.first) conditions = conditions.subspan(1);
    // A voter that has lost the log must not number trimmed events again.
    if (topic.contract().hold == Hold::checkpoint) held.first = std::max(held.first, next(stored().floor));
    topic.voter()->on_payload(now, stream, held, peer_.fx, conditions);
    if (topic.transfers_state()) return;
    // The events may have expired before this voter started.
    if (const KeptStream& kept = stored(); kept.floor >= kept.begins)
      topic.voter()->on_evicted(stream, kept.floor);
  };
  const bool may_lack_entries = topic.on_disk() && !(r.is_whole() && r.set.has(peer_.self.id));
  // A refill holds back thousands of streams, which each call would visit.
  if (may_lack_entries && topic.history_server->transfer && topic.history_server->transfer->lacks_list())
    return;
  r.holder->take_risen(report, [&](const KeptStream& kept) {
    return !kept.is_loading && (!may_lack_entries || kept.is_listed() || !log.may_be_retired(kept.key));
  });
}

// A voter must not seem to have less than it has acknowledged, so it cannot wait until listed streams are
// loaded.
void OrderChannels::report_listed(Time now, TopicState& topic) {
  const KeptStreams& kept = topic.replication->holder->kept();
  const OrderLog& log = topic.voter()->log();
  for (std::uint64_t lsn = log.whole() + 1; kept.list.end > 0 && lsn <= log.committed(); ++lsn)
    if (const Entry entry = log.entry(lsn); entry.kind == EntryKind::run &&
                                            entry.stream.incarnation <= kept.list.horizon &&
                                            !kept.find(peer_.stream_tag(topic.id, entry.stream)))
      topic.voter()->on_payload(now, entry.stream, Seq{entry.first.raw() + entry.count - 1}, peer_.fx);
}

// The condition of an event (wire/condition.hpp) is in its batch. A starting voter therefore reads the stored
// events that have no sequence number yet. The scan is synchronous in memory and asynchronous on disk.
void OrderChannels::start_scan(Time now, TopicState& topic) {
  Ordering& o = *topic.ordering;
  const KeptStreams& stored = topic.replication->holder->kept();
  std::vector<StreamSpan> unread;
  for (const KeptStream& kept : stored.all()) {
    const Seq from = std::max({o.voter()->log().numbered(kept.key), kept.floor, kept.listed});
    if (from < kept.stored.highest() && !o.voter()->log().is_over(kept.key))
      unread.push_back({kept.key.publisher, kept.key.incarnation, from, kept.stored.highest()});
  }
  o.scan.start(std::move(unread));
  if (!o.scan.running()) return;
  if (topic.on_disk()) {
    // Events that the voter's log names are reported at once: other voters rely on its acknowledgements.
    for (const KeptStream& kept : stored.all()) {
      const SeqRange held{kept.begins, std::min(o.voter()->log().numbered(kept.key), kept.stored.frontier())};
      if (held.first <= held.last) o.voter()->on_payload(now, kept.key, held, peer_.fx);
    }
    return request_scan(topic);
  }
  while (o.scan.running()) {
    const StreamSpan span = o.scan.current();
    ReadAnswer answer;
    storage_.memory().read(topic.id, {span.publisher, span.incarnation}, {next(span.from), span.upto},
                           answer.batches);
    answer.more = !answer.batches.empty();
    on_scanned(now, topic, span, answer);
  }
}

void OrderChannels::request_scan(TopicState& topic) {
  topic.ordering->scan.note_requested();
  peer_.fx.read({{}, topic.tag, topic.id, scan_reader, {topic.ordering->scan.current()}});
}

void OrderChannels::on_scanned(Time now, TopicState& topic, const StreamSpan& requested,
                               const ReadAnswer& answer) {
  if (!topic.voter()) return;
  ConditionScan& scan = topic.ordering->scan;
  if (!scan.running() || scan.current() != requested) return;  // the voter was replaced during the read
  if (topic.on_disk() && ((answer.batches.empty() && answer.expired.empty()) || !answer.damaged.empty()) &&
      scan.retry_later(now))
    return;
  const StreamTag tag = peer_.stream_tag(topic.id, {requested.publisher, requested.incarnation});
  Seq last;
  for (const EventRef& bytes : answer.batches) {
    const auto batch = wire::parse_batch(bytes.bytes(), wire::payload_bytes_limit);
    if (!batch) continue;
    topic.replication->holder->note_conditions(tag, *batch);
    last = std::max(last, batch->last());
  }
  scan.advance(last, answer.more);
  if (!scan.running()) {
    topic.replication->holder->raise_all();
    topics_.schedule_sequencer(topic);
  } else if (topic.on_disk()) {
    request_scan(topic);
  }
}

}  // namespace boato
