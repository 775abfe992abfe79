// SPDX-License-Identifier: Apache-2.0
// Topics whose voters decide, of a total order or uniform: the channel that brings their numbers, the voter
// that gives them, and delivery. Also what a turn of memory-class replicas ends with.
#include "overlay/base/mutant.hpp"
#include "overlay/order/numbered_run.hpp"
#include "overlay/peer_core.hpp"
#include "overlay/topic_state.hpp"
#include "overlay/wire/contract.hpp"

#include <algorithm>
#include <array>
#include <utility>

namespace boato {
namespace {

constexpr std::size_t record_bytes_max = std::size_t{16} << 10;  // of one event on the channel
// Runs of what was decided before a voter had its seat.
constexpr std::size_t told_again_max = 64;
constexpr std::size_t refused_max = 4096;  // remembered; of others a later holder speaks once more
constexpr Duration unaware_most = std::chrono::seconds{3};  // the other voters may be gone

}  // namespace

void PeerCore::open_ordering(Time now, TopicState& topic, const TopicRecord& record) {
  const TopicRecord channel = channel_of(*self_.crypto, record);
  topic.ordering = std::make_unique<Ordering>();
  Ordering& o = *topic.ordering;
  o.channel = &insert(channel, &topic);
  begin_holding(now, *o.channel, channel);
  if (topic.replica() && topic.replication->set.has(self_.id)) begin_voting(now, topic, record);
}

// On disk a voter goes on with what it remembers.
void PeerCore::begin_voting(Time now, TopicState& topic, const TopicRecord& record) {
  Ordering& o = *topic.ordering;
  SequencerConfig config = config_.sequencer;
  config.disk = topic.contract.durability == Durability::disk;
  const auto make = [&] {
    o.sequencer.emplace(config, topic.replication->set, self_, links_, topic.tag, rng_.fork("order"),
                        topic.replication->number);
  };
  make();
  const auto stored = std::ranges::find(stored_, record.id, &StoredTopic::topic);
  // Of this founding, and once: whoever opens the topic again in one process has forgotten what came since.
  const bool same = stored != stored_.end() && stored->genesis.starts_with(text(record.genesis));
  const auto records = same ? std::exchange(stored->order, {}) : StoredTopic{}.order;
  if (!records.empty() && !BOATO_MUTANT(559)) {  // 559: begins anew
    if (!o.sequencer->recover(records)) make();  // damaged: it has lost its memory, and is another life
    const OrderVoterView view = o.sequencer->view();
    o.generation = view.generation;
    o.recovered = view.number;
    o.channel->multicast.raise_mark({view.generation, view.number});
  } else {
    o.recovered = o.channel->multicast.mark();  // who comes later has not seen what was told before
    const bool came_back = record.created_us < self_.incarnation.raw() && o.recovered == 0;
    if (came_back && topic.delivery.total() && !topic.delivery.total()->begun() && !BOATO_MUTANT(568))
      o.unaware_until = now + unaware_most;
  }
  // Its log may know less than the topic's record.
  o.sequencer->appoint(now, topic.replication->number, topic.replication->set, true);
  look_back(now, topic);
  tell_held(now, topic);
  order_later(topic);
}

void PeerCore::start_channel(Time now, TopicState& topic) {
  TopicState& channel = *topic.ordering->channel;
  if (std::exchange(channel.started, true)) return;
  if (topic.multicast.wants_early()) channel.multicast.want_early();
  if (channel.replica()) {
    channel.multicast.take_all(now);
    channel.replication->links.start(now);
  } else {
    channel.multicast.expect_events(now);
  }
  if (!topic.roster.ready()) return touch(now, channel);  // follow_roster does the rest
  for (const LinkInfo& link : links_.all()) channel.multicast.on_member_changed(now, link.peer, fx_);
  channel.multicast.start(now);
  channel.multicast.take_events(now, std::nullopt, fx_);
  touch(now, channel);
}

void PeerCore::close_channel(TopicState& topic) {
  TopicState& channel = *topic.ordering->channel;
  if (channel.started) channel.multicast.leave(fx_);
  drop(channel);
  topic.ordering.reset();
}

// Who follows the numbers already has passed over the early ones: it begins again.
void PeerCore::reopen_channel(Time now, TopicState& topic, const TopicRecord& record) {
  close_channel(topic);
  open_ordering(now, topic, record);
  start_channel(now, topic);
}

// Of two foundings the older one stands, with its voters: what was numbered by the others does not count, and
// whoever was told of it is told so. Events that went out here do not go out again.
void PeerCore::replace_voters(Time now, TopicState& topic, const TopicRecord& record) {
  close_channel(topic);
  if (TotalOrder* total = topic.delivery.total()) total->follow_others();
  if (UniformGate* gate = topic.delivery.gate()) gate->follow_others();
  open_ordering(now, topic, record);
  for (auto& reader : topic.number_readers) {
    reader->begin_anew(now);
    read_channel(now, topic, *reader);
  }
  if (topic.replica()) topic.replication->holder->raise_all();
  if (topic.started) start_channel(now, topic);
  topic.told_ready = false;
  fx_.tell({TopicNotice::Kind::renumbered, topic.tag, record.creator, 0,
            "another founding of " + topic.name + " is older: " +
                (topic.delivery.total() ? "numbers given so far do not count, and events may be "
                                          "missing until the subscription is ready again"
                                        : "what was delivered since may be missing at others")});
  tell_ready(now, topic);
}

// --- the end of a turn

void PeerCore::order_later(TopicState& topic) {
  if (!topic.ordering || !topic.ordering->sequencer || std::exchange(topic.ordering->due, true)) return;
  due_orders_.push_back(topic.tag);
}

// What the turn has brought is kept, numbered and told before its effects go out. Each step may cause another
// one: what is numbered is an event of the channel, which its replicas keep.
void PeerCore::end_turn() {
  const Time now = settled_;
  while (ram_journal_.pending() || !due_orders_.empty()) {
    if (const auto asked = ram_journal_.take(now)) persisted(now, ram_journal_, ram_.keep(*asked));
    ordering_now_.swap(due_orders_);
    for (const TopicTag tag : ordering_now_)
      if (TopicState* topic = find(tag); topic && topic->ordering) number(now, *topic);
    ordering_now_.clear();
  }
  settle(now);
}

// --- voters

void PeerCore::tell_held(Time now, TopicState& topic) {
  if (!topic.ordering->unread.empty()) return;
  topic.replication->holder->take_risen(
      [&](const StreamKey& stream, SeqRange held, std::span<const wire::Condition> conditions) {
        topic.ordering->sequencer->on_held(now, stream, held, fx_, conditions);
      });
}

// A record of its log is on disk: what it stands for may be acknowledged.
void PeerCore::order_kept(Time now, TopicState& topic, std::uint64_t mark) {
  if (!topic.ordering || !topic.ordering->sequencer) return;
  topic.ordering->sequencer->on_kept(now, mark, fx_);
  order_later(topic);
}

void PeerCore::number(Time now, TopicState& topic) {
  Ordering& o = *topic.ordering;
  o.due = false;
  if (!o.sequencer || !topic.replica()) return;
  if (leaving_) return touch(now, topic);  // who has said goodbye could tell no member
  OrderVoter& sequencer = *o.sequencer;
  tell_held(now, topic);
  sequencer.flush(now, fx_);
  for (OrderRecord& record : sequencer.records())
    journal_.keep_order(topic.replication->holder->log(), topic.tag, record.mark, record.anew,
                        std::move(record.bytes));
  sequencer.records().clear();
  if (const auto begun = sequencer.take_begun(); topic.contract.durability == Durability::memory)
    for (const auto& [key, last] : begun) {
      topic.replication->holder->give_up(
          wire::stream_tag(*self_.crypto, topic.id, key.publisher, key.incarnation), key, last);
      order_later(topic);
    }
  spread_voters(now, topic);
  if (o.unaware_until != never && sequencer.seated()) become_aware(now, topic);
  // Who has started anew gets the log at once, and would hear of old payload in its own time: by then the
  // last one that has it may have died.
  if (const auto lacks = sequencer.lacks())
    topic.multicast.expect(
        now, wire::stream_tag(*self_.crypto, topic.id, lacks->first.publisher, lacks->first.incarnation),
        lacks->second);
  // Who has come back does not know what was told before, and the others do. But the last of it may have died
  // with its holder.
  if (const std::size_t decided = sequencer.committed().size();
      decided > told_again_max && !sequencer.seated())
    sequencer.taken(decided - told_again_max);
  const auto seen = [&](const OrderedRun& run) {
    if (run.count == 0 && run.generation == o.generation) return std::erase(o.refused, run.lsn) > 0;
    return run.generation < o.generation ||
           (run.generation == o.generation &&
            o.seen.accounted(SeqRange{Seq{run.number}, Seq{run.number + run.count - 1}}));
  };
  std::size_t told = 0;
  for (const OrderedRun& run : sequencer.committed()) {
    if (!seen(run)) break;
    ++told;
  }
  if (BOATO_MUTANT(558) && !sequencer.holds_turn()) told = sequencer.committed().size();
  sequencer.taken(told);
  std::erase_if(o.refused, [&](std::uint64_t lsn) { return lsn <= sequencer.taken_upto(); });
  // Who holds the turn tells the members; a new holder repeats what it has not seen told. 558: what others
  // held the turn for is their business.
  // Whoever began with the state of the log may hold the turn, and does not know what another one had told
  // nobody when it died: a voter that hears a later number, and misses nothing on the channel, tells it.
  const std::uint64_t heard = o.channel->multicast.mark();
  bool whole = o.recovered == 0;
  o.channel->streams.each(
      [&](StreamIndex, const Stream& s) { whole = whole && s.frontier() == s.highest(); });
  const auto due = std::ranges::find_if(sequencer.committed(), [&](const OrderedRun& run) {
    return !sequencer.holds_turn() && (!whole || run.number > heard);
  });
  const std::vector<OrderedRun> runs{sequencer.committed().begin(), due};
  if (runs.empty()) return touch(now, topic);
  sequencer.taken(runs.size());
  if (TopicState::centralised(topic.contract) && !BOATO_MUTANT(565))  // 565: their publishers have sent them
    for (const OrderedRun& run : runs)
      topic.multicast.hand_on(
          now, wire::stream_tag(*self_.crypto, topic.id, run.stream.publisher, run.stream.incarnation),
          {run.first, Seq{run.first.raw() + std::max(run.count, 1U) - 1}}, fx_);
  tell_numbers(now, topic, runs);
  touch(now, topic);
}

void PeerCore::tell_numbers(Time now, TopicState& topic, std::span<const OrderedRun> runs) {
  TopicState& channel = *topic.ordering->channel;
  std::array<std::byte, record_bytes_max> room;
  while (!runs.empty()) {
    RunWriter writer{room};
    std::size_t written = 0;
    for (const OrderedRun& run : runs) {
      const StreamTag tag =
          wire::stream_tag(*self_.crypto, topic.id, run.stream.publisher, run.stream.incarnation);
      if (!writer.add({run.generation, run.lsn, run.number, tag, run.first, run.count})) break;
      ++written;
    }
    BOATO_CHECK(written > 0);
    runs = runs.subspan(written);
    wire::EventView event;
    event.time_us = self_.wall_us(now);
    event.payload = writer.written();
    auto [slab, begin] = told_.take(wire::batch_header_bytes + wire::BatchBuilder::event_bytes(event));
    wire::BatchBuilder batch{std::move(slab), begin};
    BOATO_CHECK(batch.add(event));
    if (!publish_here(now, channel, batch, channel.next_own)) return;  // its topic is closed
  }
}

// --- members

// Records of the channel, its own holder's too. Whoever is no voter may say what it likes there.
void PeerCore::take_numbers(Time now, TopicState& channel, const Arrived& arrived) {
  TopicState& topic = *channel.numbers;
  for (auto& reading : channel.readings)
    if (reading->takes()) reading->reader.on_live(now, arrived.batch, arrived.bytes, arrived.hops, fx_);
  if (!channel.readings.empty()) follow_numbers(now, channel);
  const TopicRecord* record = directory_.find(topic.tag);
  if (!channel.replication->set.has(arrived.batch.publisher) &&
      !(record && record->had(arrived.batch.publisher)))
    return fx_.drop(DropReason::unwanted, topic.tag, arrived.batch.publisher, arrived.batch.count);
  take_runs(channel, arrived.batch, arrived.fresh.ranges());
  if (arrived.hops > 0) become_aware(now, topic);  // what repair brings may be old
  order_later(topic);
  hand_out(now, topic);
  if (topic.replay) begin_numbers(now, topic);
  touch(now, topic);
}

void PeerCore::take_runs(TopicState& channel, const wire::BatchView& batch, std::span<const SeqRange> fresh) {
  TopicState& topic = *channel.numbers;
  Ordering& o = *topic.ordering;
  TotalOrder* const total = topic.delivery.total();
  wire::EventCursor events{batch.events};
  wire::EventView event;
  for (Seq seq = batch.first; events.next(event); seq = next(seq)) {
    if (std::ranges::none_of(fresh, [&](const SeqRange& r) { return r.holds(seq); })) continue;
    if (!well_formed_runs(event.payload)) {
      fx_.drop(DropReason::malformed, topic.tag, batch.publisher);
      continue;
    }
    RunReader reader{event.payload};
    NumberedRun run;
    while (reader.next(run)) {
      if (run.generation > o.generation) {  // the voters' log was founded anew, and numbers begin again
        if (!total && o.generation > 0 && topic.delivers())
          fx_.tell({TopicNotice::Kind::renumbered,
                    topic.tag,
                    {},
                    run.generation,
                    "too many of the replicas of " + topic.name +
                        " have lost what they held: what was delivered in the last moments before may be "
                        "missing at others"});
        o.generation = run.generation;
        o.seen = Stream{};
        o.refused.clear();
        o.recovered = 0;
      }
      if (run.generation == o.generation) {
        channel.multicast.raise_mark({run.generation, run.end() - 1});
        if (o.sequencer) {
          // Whoever tells a number has told all below it, or seen them told.
          if (o.recovered > 0) o.seen.skip(Seq{std::min(run.number - 1, o.recovered)});
          if (run.number > o.recovered) o.recovered = 0;
          Fresh unseen;
          if (!run.refused())
            o.seen.account({Seq{run.number}, Seq{run.end() - 1}}, unseen);
          else if (run.lsn > o.sequencer->taken_upto() && o.refused.size() < refused_max)
            o.refused.push_back(run.lsn);
        }
      }
      if (UniformGate* gate = topic.delivery.gate()) gate->decide(run.stream, run.last());
      if (run.stream == topic.multicast.own_tag() && topic.replication)
        topic.replication->settling.on_decided(std::max(run.first, run.last()));
      if (run.stream == topic.multicast.own_tag() && wire::is_total(topic.contract.order))
        fx_.ordered({topic.tag, run.first, std::max(run.first, run.last()),
                     run.number + (BOATO_MUTANT(556) ? 1U : 0U), run.generation, run.lsn, run.refused()});
      if (total && topic.delivers()) total->on_run(run, fx_);
    }
  }
}

// A voter that has come back has its seat, or has heard a number that was just given.
void PeerCore::become_aware(Time now, TopicState& topic) {
  if (std::exchange(topic.ordering->unaware_until, never) != never) tell_ready(now, topic);
}

// The application is owed what is numbered from here on; of a topic that it waited for, everything.
void PeerCore::begin_numbers(Time now, TopicState& topic) {
  TotalOrder* const total = topic.delivery.total();
  if (!total || !topic.delivers() || total->begun() || !topic_ready(topic.tag)) return;
  Multicast& numbers = topic.ordering->channel->multicast;
  // A voter takes the whole channel and has asked nobody where numbers stand, but has the log.
  if (topic.ordering->sequencer) {
    const OrderVoterView log = topic.ordering->sequencer->view();
    if (log.generation > 0) numbers.raise_mark({log.generation, log.number});
  }
  const std::uint64_t mark = numbers.mark();
  const bool early = topic.multicast.wants_early();
  const std::uint64_t last = early && topic.replay ? topic.replay->last : 0;
  if (last > 0 && !topic.ordering->channel->whole()) return;  // the last ones are not known yet
  if (early && topic.ordering->channel->replica()) replay_numbers(topic);
  const std::uint64_t late = BOATO_MUTANT(554) ? 20 : 0;  // 554: a joiner begins some numbers late
  const std::uint64_t first = last > 0 ? mark - std::min(last, mark) + 1 : 1;
  total->begin(early ? first : mark + 1 + late, early ? 0 : numbers.mark_generation());
  hand_out(now, topic);
  touch(now, topic);
}

// A replica finds in its own store what the channel has brought before the application asked.
void PeerCore::replay_numbers(TopicState& topic) {
  const TopicState& channel = *topic.ordering->channel;
  std::vector<EventRef> batches;
  for (const KeptStream& kept : channel.replication->holder->kept().all()) {
    SeqRange left{Seq{1}, kept.stored.highest()};
    for (;; left.first = next(wire::parse_batch(batches.back().bytes())->last())) {
      batches.clear();
      if (left.first <= left.last) ram_.read(channel.id, kept.key, left, batches);
      if (batches.empty()) break;
      for (const EventRef& bytes : batches) {
        wire::EventCursor events{wire::parse_batch(bytes.bytes())->events};
        for (wire::EventView event; events.next(event);) {
          if (!well_formed_runs(event.payload)) continue;
          RunReader reader{event.payload};
          for (NumberedRun run; reader.next(run);) topic.delivery.total()->on_run(run, fx_);
        }
      }
    }
  }
}

// What has left the cache of this member before its turn, its own events too, replicas still have.
void PeerCore::ask_back(Time now, TopicState& topic) {
  const auto wanted = topic.delivery.total()->recalls(now);
  const LinkInfo* voter = wanted ? any_voter(topic) : nullptr;
  if (!voter) return;
  const auto& [stream, range] = *wanted;
  std::array<std::byte, have_entry_bytes_max> room;
  HaveWriter writer{room};
  static_cast<void>(
      writer.add(topic.streams[stream].tag(), Seq{range.first.raw() - 1}, std::span{&range, 1}));
  fx_.send(voter->id, Flow::control, wire::Pull{topic.tag, writer.written()});
  fx_.count(Counter::pulls_sent);
}

// It goes back into the cache, as if it had never left. False: it is forged, and the link ends.
bool PeerCore::take_back(Time now, const LinkInfo& from, TopicState& topic, const EventRef& bytes) {
  TotalOrder* const total = topic.delivery.total();
  const auto stream = total ? total->recalled() : std::nullopt;
  if (!stream) return true;
  const auto batch = wire::parse_batch(bytes.bytes(), config_.multicast.payload_max);
  if (!batch || topic.streams[*stream].key() != StreamKey{batch->publisher, batch->incarnation}) return true;
  const SeqRange range{batch->first, batch->last()};
  const bool gone = topic.streams[*stream].accounted(range) && total->waits(*stream, range.last) &&
                    !cache_.find(topic.slot, *stream, range.first);
  if (!gone) return true;  // new events come by themselves
  if (!topic.multicast.verify(*batch, fx_)) {
    fx_.refuse(DropReason::forged, from.id, from.peer, topic.tag);
    return false;
  }
  cache_.put(now, {topic.slot, *stream, Trust::verified, 0, from.id}, *batch, bytes, fx_);
  total->on_recalled(now, range);
  hand_out(now, topic);
  return true;
}

void PeerCore::hand_out(Time now, TopicState& topic) {
  if (TotalOrder* total = topic.delivery.total()) {
    Shelf shelf = shelf_of(topic);
    shelf.elsewhere = topic.replication && !topic.replica();
    do total->drain(now, shelf, fx_);
    while (total->gives_up(now));
    ask_back(now, topic);
  }
  if (topic.delivery.gate()) topic.delivery.release(now, shelf_of(topic), fx_);
  topic.delivery.refill(topic.slot, cache_, fx_);
  if (topic.replay) tell_live(topic);
}

// Once all that was numbered before has gone out.
void PeerCore::tell_live(TopicState& topic) {
  const TotalOrder* const total = topic.delivery.total();
  const TopicState& channel = *topic.ordering->channel;
  if (!total || !total->begun() || (!topic.replay->upto && !channel.whole())) return;
  if (!topic.replay->upto) topic.replay->upto = channel.multicast.mark();
  if (total->next_number() <= *topic.replay->upto) return;
  topic.replay.reset();
  fx_.tell({TopicNotice::Kind::live, topic.tag, {}, 0, {}, {}});
}

}  // namespace boato
