// SPDX-License-Identifier: Apache-2.0
#include "overlay/core/delivery/delivery_pipeline.hpp"

#include "overlay/core/base/mutants.hpp"
#include "overlay/core/base/topic_state.hpp"
#include "overlay/core/delivery/moved_streams.hpp"
#include "overlay/multicast/repair/loss_judge.hpp"
#include "overlay/multicast/repair/retirement.hpp"
#include "overlay/order/numbered_run.hpp"
#include "overlay/past/numbered_reader.hpp"
#include "overlay/past/reading.hpp"
#include "overlay/sequencer/order_voter.hpp"
#include "overlay/stream/have_codec.hpp"
#include "overlay/wire/configuration_number.hpp"
#include "overlay/wire/placeholder.hpp"

#include <algorithm>
#include <array>
#include <optional>
#include <utility>
#include <vector>

namespace boato {
namespace {

bool has_voted(const PeerContext& peer, const TopicState& channel, const PeerId& sender) {
  const TopicRecord* record = peer.directory.find(channel.application_topic().tag);
  return channel.replication->set.has(sender) || (record && record->had(sender));
}

// The generation of a log in memory that the voters' present processes create, if the roster has them all.
std::optional<std::uint64_t> generation_of_present_voters(const TopicState& topic) {
  if (topic.on_disk()) return std::nullopt;
  std::uint64_t generation = 0;
  for (const PeerId& voter : topic.replication->set.voters()) {
    const MemberRecord* member = topic.members().find(voter);
    if (!member) return std::nullopt;
    generation = std::max(generation, wire::least_generation(topic.replication->number, member->incarnation));
  }
  return generation;
}

// The subscriber is owed every event of a topic in memory, and this log is not the one of the first voters.
bool has_missed_first_log(const PeerContext& peer, const TopicState& topic, std::uint64_t generation) {
  const TopicRecord* record = peer.directory.find(topic.tag);
  // After a recovery, the Reconfigurator has told the subscribers of a total order.
  if (topic.delivery.total() && wire::recoveries_in(topic.replication->number) > 0) return false;
  return record && !topic.on_disk() && topic.uses.delivers() && topic.multicast.wants_history() &&
         !record->founder_incarnations.empty() &&
         generation > wire::least_generation(1, std::ranges::max(record->founder_incarnations));
}

// The register may have reported the end of a node before the roster had its entry.
void stop_awaiting_ended_nodes(const PeerContext& peer, TopicState& topic) {
  PossibleHolders& holders = topic.multicast.judge().holders();
  for (const PeerId& id : topic.awaited_peers()) {
    const NodeEntry* node = peer.nodes.find(id);
    const MemberRecord* entry = holders.entry_of(id);
    if (node && entry && node->has_ended() && node->incarnation >= entry->incarnation) holders.on_ended(id);
  }
}

// Start positions omit the last events of a crashed publisher, which no quorum has stored. Such events may be
// older than the subscription, unless the subscription has delivered an earlier event of the stream.
bool follows_uncommitted(TopicState& topic, const LinkTable& links, StreamIndex stream, const StreamKey& key,
                         Seq first) {
  const UniformGate* gate = topic.delivery.gate();
  return gate && !topic.delivery.total() && topic.uses.delivers() &&
         gate->waits(stream, std::min(Seq{first.raw() - 1}, next(topic.delivery.start_of(stream)))) &&
         !publisher_is_present(topic.members(), links, key);
}

// Only an earlier event of the stream shows that lost ones belong to the subscription. In a total order, the
// numbers show it.
bool may_predate_subscription(TopicState& topic, const Puller::Lost& lost) {
  if (!topic.uses.delivers() || topic.delivery.total() || !topic.multicast.may_start_too_low()) return false;
  const Stream& stream = topic.streams[lost.stream];
  return !stream.named() ||
         (!lost.expired && !topic.progress.has_received_below(lost.stream, stream.tag(), lost.range.first));
}

// An event that came by repair and still waits for its commit may be older than the subscription, and so may
// the lost events after it.
bool follows_undelivered_repair(TopicState& topic, StreamIndex stream) {
  const UniformGate* gate = topic.delivery.gate();
  if (!gate || topic.delivery.total() || !topic.uses.delivers() || !topic.multicast.may_start_too_low())
    return false;
  return gate->waits(stream, topic.progress.lowest_repaired(stream, topic.streams[stream].tag()));
}

// The voters forget the commits of an ended stream once it has expired, so its held events would wait for
// ever. A voter names its floor, or names nothing if it has forgotten that too. Only then does the age
// decide.
void expire_undecided(Time now, PeerContext& peer, TopicState& topic, Bytes answer) {
  const Duration retention = topic.contract().age_limit();
  const bool has_age_limit = retention > Duration{0} && topic.contract().hold != Hold::checkpoint;
  const Time old_before = has_age_limit && now.time_since_epoch() > retention ? now - retention : Time{};
  HaveReader reader{answer};
  for (HaveEntry entry; reader.next(entry);) {
    const auto stream = topic.streams.find(entry.tag);
    if (!stream) continue;
    const StreamKey key = topic.streams[*stream].key();
    if (publisher_is_present(topic.members(), peer.links, key))
      continue;  // Its next event decides the others.
    if (!entry.runs.empty())
      topic.delivery.expire_undecided(*stream, entry.runs[0].last, Time{}, peer.fx);
    else if (entry.upto == Seq{} && !publisher_may_send(topic.members(), peer.links, key))
      topic.delivery.expire_undecided(*stream, Seq{}, old_before, peer.fx);
  }
}

// Raises a replica's floor if the run commits a stored checkpoint.
void note_committed(Time now, TopicState& topic, const NumberedRun& run) {
  for (const auto& event :
       topic.replication->holder->take_checkpoints(run.stream, std::max(run.first, run.last()))) {
    if (run.refused() || event.seq < run.first) continue;
    const std::uint64_t number = run.number + event.seq.raw() - run.first.raw();
    // A higher floor was meant for an earlier log, whose checkpoint has got a new number.
    if (event.keep_from <= number)
      topic.history_server->trimmer.raise(now, {run.generation, number, event.keep_from});
  }
}

// Visits the runs in the fresh events of a batch of the order channel.
template <class Visit>
void each_run(TopicTag topic, const wire::BatchView& batch, std::span<const SeqRange> fresh, Effects& fx,
              const Visit& visit) {
  wire::EventCursor events{batch.events};
  wire::EventView event;
  for (Seq seq = batch.first; events.next(event); seq = next(seq)) {
    if (std::ranges::none_of(fresh, [&](const SeqRange& r) { return r.holds(seq); })) continue;
    if (!well_formed_runs(event.payload)) {
      fx.drop(DropReason::malformed, topic, batch.publisher);
      continue;
    }
    RunReader reader{event.payload};
    for (NumberedRun run; reader.next(run);) visit(run);
  }
}

void tell_readers_of_unknown_loss(TopicState& topic, Effects& fx) {
  for (auto& reading : topic.readers.plain())
    if (reading->takes()) reading->reader.report_unknown_loss(fx);
}

}  // namespace

// Delivery of a revived stream continues behind its tombstone. This must precede all other queue operations.
void DeliveryPipeline::resume_revived(TopicState& topic) {
  if (!topic.streams.has_revived()) return;
  for (const auto& [stream, frontier] : topic.streams.take_revived())
    topic.delivery.start_at(stream, frontier, peer_.fx);
}

void DeliveryPipeline::on_batch(Time now, TopicState& topic, const Arrived& arrived) {
  resume_revived(topic);
  topic.multicast.feeder().on_batch(now, arrived.stream, peer_.fx);
  if (topic.is_channel()) return on_channel_batch(now, topic, arrived);
  const Stream& stream = topic.streams[arrived.stream];
  const bool may_skip = stream.sparse() && !topic.replica() && topic.contract().order != Order::causal;
  const auto filtered = may_skip && !topic.readers.plain().empty()
                            ? topic.multicast.filtered_before(arrived.stream, arrived.batch.first)
                            : std::nullopt;
  for (auto& reading : topic.readers.plain())
    if (reading->takes())
      reading->reader.on_live(now, arrived.batch, arrived.bytes, arrived.hops, peer_.fx, filtered);
  for (auto& reader : topic.readers.numbered()) reader->on_payload(now);
  if (!topic.uses.delivers()) return;
  topic.progress.count(arrived.fresh.events());
  topic.rates.arrived_events.add(now, arrived.fresh.events());
  const std::size_t delivered = peer_.fx.deliveries().size();
  if (topic.ordering) topic.ordering->poll.on_event(now);
  topic.delivery.on_batch(now, {arrived.stream, &arrived.batch, &arrived.bytes, arrived.hops},
                          arrived.fresh.ranges(), peer_.fx);
  // A restarted replica also receives events below the start of its subscription. In a uniform topic, even
  // those wait for their commit. In a sparse stream, a repair arrives like a new event.
  if (!topic.progress.has_received_below(arrived.stream, stream.tag(), arrived.batch.last()) &&
      (peer_.fx.deliveries().size() > delivered || topic.delivery.total() ||
       (arrived.batch.last() > topic.delivery.start_of(arrived.stream) &&
        topic.delivery.explain(arrived.stream, arrived.batch.last()))))
    topic.progress.note_received(arrived.stream, stream.tag(), arrived.batch.last(),
                                 arrived.hops == 0 || stream.sparse());
  // A total order would take the numbers that the batch has skipped for evicted ones.
  if (stream.sparse()) apply_skips(now, topic);
  release(now, topic);
}

// Any member can publish on the channel, but only the batches of current and former voters count.
void DeliveryPipeline::on_channel_batch(Time now, TopicState& channel, const Arrived& arrived) {
  TopicState& topic = channel.application_topic();
  for (auto& reading : channel.readers.plain())
    if (reading->takes()) reading->reader.on_live(now, arrived.batch, arrived.bytes, arrived.hops, peer_.fx);
  if (!channel.readers.plain().empty()) readers_.pass_numbers(now, channel);
  const PeerId& sender = arrived.batch.publisher;
  if (!has_voted(peer_, channel, sender)) {
    // The sender may be a new voter, whose configuration arrives later than its first numbers.
    std::set<StreamTag>& early = channel.multicast.streams_beyond_mark();
    if (early.insert(channel.streams[arrived.stream].tag()).second)
      std::erase_if(early, [&](StreamTag tag) { return !channel.streams.find(tag); });
    each_run(topic.tag, arrived.batch, arrived.fresh.ranges(), peer_.fx,
             [&](const NumberedRun& run) { topic.ordering->early.add(sender, run); });
    return peer_.fx.drop(DropReason::unwanted, topic.tag, sender, arrived.batch.count);
  }
  each_run(topic.tag, arrived.batch, arrived.fresh.ranges(), peer_.fx,
           [&](const NumberedRun& run) { apply_announced(now, topic, run); });
  if (arrived.hops > 0) on_position_known(now, topic);  // a repaired batch may be old
  topics_.schedule_sequencer(topic);
  release(now, topic);
  polls_.answer_waiting(topic);
  if (topic.multicast.is_filtered()) topic.ordering->poll.on_announcement(now);
}

void DeliveryPipeline::on_polled_runs(Time now, TopicState& topic, std::span<const NumberedRun> runs) {
  for (const NumberedRun& run : runs) apply_run(topic, run);
  release(now, topic);
}

// A voter without a journal goes on waiting for the position, because the other voters may be far ahead.
void DeliveryPipeline::on_stored_runs(Time now, TopicState& topic, std::span<const NumberedRun> runs) {
  TotalOrder* const total = topic.delivery.total();
  for (const NumberedRun& run : runs) {
    topic.channel().multicast.raise_mark({run.generation, run.end() - 1});
    if (total && total->begun() && run.generation == total->generation()) total->on_run(run, peer_.fx);
  }
  if (!topic.voter()) on_position_known(now, topic);
  release(now, topic);
}

void DeliveryPipeline::apply_announced(Time now, TopicState& topic, const NumberedRun& run) {
  // The receipts of the earlier own events wait for an announcement that this peer has missed.
  if (run.stream == topic.multicast.own_tag() && run.first > next(topic.replication->settling.decided()) &&
      wire::is_total(topic.contract().order) && !topic.replica())
    topic.look_for_announcements(now, run.number);
  apply_run(topic, run);
  if (!topic.replica()) return;
  if (topic.contract().hold == Hold::checkpoint) note_committed(now, topic, run);
  if (!topic.transfers_state())
    topic.replication->holder->on_announced(run.stream, std::max(run.first, run.last()));
}

// The voters have started a new log, so sequence numbers restart. TotalOrder sends its own notice.
void DeliveryPipeline::begin_generation(TopicState& topic, std::uint64_t generation) {
  AnnouncedRuns& announced = topic.ordering->announced;
  // A subscriber that is older than a recovery may have heard nothing of the lost log.
  const bool had_log = announced.generation() > 0 || (topic.progress.ready_sent() && topic.on_disk() &&
                                                      wire::recoveries_in(topic.replication->number) >
                                                          wire::recoveries_in(topic.progress.ready_in()));
  if (!topic.delivery.total() && had_log && topic.uses.delivers())
    peer_.fx.tell({TopicNotice::Kind::renumbered,
                   topic.tag,
                   {},
                   generation,
                   "too many replicas of " + topic.name +
                       " lost their state: other subscribers may miss the events delivered just before"});
  if (announced.generation() == 0 && has_missed_first_log(peer_, topic, generation))
    UnknownLoss{LossCause::other_log, topic.tag, peer_.directory.find(topic.tag)->created_us}.report(
        peer_.fx);
  announced.begin_generation(generation);
}

void DeliveryPipeline::apply_run(TopicState& topic, const NumberedRun& run) {
  Ordering& o = *topic.ordering;
  if (run.generation > o.announced.generation()) begin_generation(topic, run.generation);
  // The run is either late, or comes from a new log that does not know the earlier one.
  if (run.generation < topic.known_generation()) o.report.request();
  if (run.generation == o.announced.generation()) {
    o.channel().multicast.raise_mark({run.generation, run.end() - 1});
    if (const OrderVoter* voter = o.voter()) o.announced.add(run, voter->consumed_lsn());
  }
  if (UniformGate* gate = topic.delivery.gate()) gate->decide(run.stream, run.last());
  if (run.stream == topic.multicast.own_tag()) {
    const Seq last = std::max(run.first, run.last());
    const std::uint64_t number = run.number + (BOATO_MUTANT(mutant::receipt_names_next_number) ? 1U : 0U);
    topic.replication->settling.on_generation(run.first, run.generation);
    topic.replication->settling.on_decided(last);
    if (wire::is_total(topic.contract().order))
      peer_.fx.ordered({topic.tag, run.first, last, number, run.generation, run.lsn, run.refused()});
  }
  if (TotalOrder* total = topic.delivery.total(); total && topic.uses.delivers())
    total->on_run(run, peer_.fx);
}

void DeliveryPipeline::apply_early_numbers(Time now, TopicState& channel) {
  if (BOATO_MUTANT(mutant::early_numbers_forgotten)) return;
  const auto is_voter = [&](const PeerId& sender) { return has_voted(peer_, channel, sender); };
  channel.streams.each([&](StreamIndex, const Stream& s) {
    if (s.named() && is_voter(s.key().publisher)) channel.multicast.streams_beyond_mark().erase(s.tag());
  });
  TopicState& topic = channel.application_topic();
  const std::vector<NumberedRun> runs = topic.ordering->early.take(is_voter);
  for (const NumberedRun& run : runs) apply_announced(now, topic, run);
  if (!runs.empty()) release(now, topic);
}

bool DeliveryPipeline::restore_evicted(Time now, const LinkInfo& from, TopicState& topic,
                                       const EventRef& bytes) {
  TotalOrder* const total = topic.delivery.total();
  if (!total || !total->begun()) return true;
  // The rest of an answer may arrive when delivery already waits for another stream.
  const auto batch = wire::parse_batch(bytes.bytes(), peer_.config.multicast.payload_max);
  const auto stream =
      batch ? topic.streams.find(StreamKey{batch->publisher, batch->incarnation}) : std::nullopt;
  if (!stream || !total->was_recalled(*stream, batch->first)) return true;
  const SeqRange range{batch->first, batch->last()};
  // The cache may have a piece with the first events of the batch, and lack the later ones.
  bool evicted = false;
  for (Seq seq = range.first; seq <= range.last && !evicted; seq = next(seq))
    evicted = !total->had_turn(*stream, seq) && !peer_.cache.find(topic.slot, *stream, seq);
  if (!evicted || !topic.streams[*stream].accounted(range)) return true;  // new events take the normal path
  const bool is_placeholder = wire::is_placeholder(*batch);
  if (!is_placeholder && !topic.multicast.verify(*batch, peer_.fx)) {
    peer_.fx.refuse(DropReason::forged, from.id, from.peer, topic.tag);
    return false;
  }
  peer_.cache.put(now, {topic.slot, *stream, is_placeholder ? Trust::attested : Trust::verified, 0, from.id},
                  *batch, bytes, peer_.fx);
  if (total->recalled() == stream) total->on_recalled(now, range);
  release(now, topic);
  return true;
}

void DeliveryPipeline::on(Time now, const LinkInfo& from, const wire::Decided& message) {
  TopicState* topic = topics_.edit(message.topic);
  if (!topic || !topic->ordering) return peer_.drop_unknown_topic(from, message.topic);
  if (!well_formed_have(message.streams)) return peer_.reject_malformed(from);
  if (message.asks) return queries_.answer_commit_state(from, *topic, message);
  UniformGate* const gate = topic->delivery.gate();
  if (!topic->replication->set.has(from.peer)) return peer_.drop_unknown_topic(from, message.topic);
  if (!gate) return;  // The outbox has asked.

  HaveReader reader{message.streams};
  for (HaveEntry entry; reader.next(entry);) gate->decide(entry.tag, entry.upto);
  release(now, *topic);
  expire_undecided(now, peer_, *topic, message.streams);
  release(now, *topic);
}

void DeliveryPipeline::on(const LinkInfo& from, const wire::KnownGeneration& message) {
  TopicState* channel = topics_.edit(message.channel);
  if (!channel || !channel->is_channel()) return peer_.drop_unknown_topic(from, message.channel);
  TopicState& topic = channel->application_topic();
  queries_.on_generation(from, topic, message);
  if (TotalOrder* total = topic.delivery.total();
      total && !message.asks && !topic.transfers_state() && topic.replication->set.has(from.peer))
    total->report_new_log(message.generation, peer_.fx);
  topics_.schedule_sequencer(topic);
}

void DeliveryPipeline::on_newest_number(Time now, const LinkInfo& from, TopicState& channel,
                                        const wire::StartTell& tell) {
  TotalOrder* total = channel.application_topic().delivery.total();
  if (!total || !channel.replication->set.has(from.peer) || tell.mark >> 62 != 0) return;
  total->on_newest(tell.generation, tell.mark);
  release(now, channel.application_topic());
}

void DeliveryPipeline::on_deadline(Time now, TopicState& topic) {
  if (topic.ordering) queries_.report_generation(now, topic);
  if (const TotalOrder* total = topic.delivery.total(); total && total->asks_voter(now))
    queries_.request_newest_number(topic);
  if (const TotalOrder* total = topic.delivery.total(); total && total->asks(now)) {
    if (total->has_hole())
      topic.look_for_announcements(now, total->next_number());
    else
      total->each_missing([&](StreamTag tag, Seq upto) {
        topic.multicast.judge().on_committed(tag, upto);
        topic.multicast.expect(now, tag, upto);
      });
  }
  if (TotalOrder* total = topic.delivery.total();
      total && total->hole_is_due(now) && !topic.has_all_announcements(now, total->next_number()))
    total->extend_hole(now);
  queries_.request_commit_state(now, topic);
  topic.delivery.forgo_lost(
      now,
      [&](const wire::Cause& cause) {
        return topic.multicast.is_cause_lost(now, cause.stream, cause.seq, peer_.fx);
      },
      peer_.fx);
  stop_awaiting_ended_nodes(peer_, topic.application_topic());
  report_wait(topic.application_topic());
  // A uniform causal topic hides its numbers, so its queue skips expired first ones without a gap.
  const TotalOrder* hidden = wire::is_total(topic.contract().order) ? nullptr : topic.delivery.total();
  const bool awaited_first = hidden && hidden->next_number() == 1;
  topic.delivery.on_deadline(now, peer_.fx);
  if (awaited_first && hidden->next_number() > 1)
    topic.multicast.report_unproven(now, LossCause::late_start, peer_.fx);
  release(now, topic);
}

void DeliveryPipeline::report_wait(TopicState& topic) {
  const std::vector<PeerId> awaited = topic.awaited_peers();
  if (!topic.progress.begins_to_wait(!awaited.empty()) || !topic.uses.delivers()) return;
  peer_.fx.tell({TopicNotice::Kind::lagging, topic.tag, awaited.front(), topic.delivery.held().events,
                 "waiting for events that unreachable peers may hold: " + peer_.nodes.names_of(awaited)});
}

void DeliveryPipeline::report_gap(Time now, TopicState& topic, const Puller::Lost& lost) {
  const auto& [stream, range, expired, key] = lost;
  if (!topic.is_channel()) {
    for (auto& reading : topic.readers.plain())
      if (reading->takes()) reading->reader.on_missed(now, topic.streams[stream].tag(), range.last, peer_.fx);
  } else if (TotalOrder* total = topic.application_topic().delivery.total(); total && total->begun()) {
    total->note_lost_announcements(now);
  }
  if (may_predate_subscription(topic, lost)) {
    topic.multicast.report_unproven(now, LossCause::late_start, peer_.fx);
    return topic.delivery.start_at(stream, range.last, peer_.fx);
  }
  if (!expired) {
    peer_.fx.count(Counter::events_lost, range.count());
    peer_.fx.drop(DropReason::lost, topic.tag, key.publisher, range.count());
    const bool is_orphaned = follows_uncommitted(topic, peer_.links, stream, key, range.first);
    if (is_orphaned || follows_undelivered_repair(topic, stream)) {
      topic.multicast.report_unproven(now, is_orphaned ? LossCause::publisher_gone : LossCause::late_start,
                                      peer_.fx);
      return topic.delivery.on_gap(stream, key, range, GapReason::not_for_you, peer_.fx);
    }
  }
  if (topic.uses.delivers())
    topic.delivery.on_gap(stream, key, range, expired ? GapReason::expired : GapReason::lost, peer_.fx);
}

void DeliveryPipeline::report_lost(Time now, TopicState& topic, std::span<const Puller::Lost> ranges) {
  resume_revived(topic);
  for (const Puller::Lost& lost : ranges) report_gap(now, topic, lost);
  if (!topic.multicast.take_unconfirmed_loss()) return;
  topic.multicast.report_unproven(now, LossCause::publisher_gone, peer_.fx);
  tell_readers_of_unknown_loss(topic, peer_.fx);
}

void DeliveryPipeline::apply_skips(Time now, TopicState& topic) {
  resume_revived(topic);
  const auto skips = topic.wants_events() ? topic.multicast.moved() : std::span<const Voucher::Moved>{};
  // All gaps are reported before any event behind them is delivered.
  for (const Voucher::Moved& skip : skips)
    if (skip.lost.last > Seq{})
      report_gap(now, topic, {skip.stream, skip.lost, skip.expired, topic.streams[skip.stream].key()});
  if (std::ranges::any_of(skips, &Voucher::Moved::has_unknown_loss))
    tell_readers_of_unknown_loss(topic, peer_.fx);
  const bool is_ordered = topic.ordering || topic.contract().order == Order::causal;
  const bool has_moved = !skips.empty();
  if (topic.uses.delivers() && !is_ordered)
    for (const Voucher::Moved& skip : skips) {
      const Stream& stream = topic.streams[skip.stream];
      topic.delivery.advance(skip.stream, stream.key(), stream.frontier(), peer_.fx);
    }
  topic.multicast.clear_moved();
  if (!is_ordered) return;
  const std::vector<FilteredRun> filtered = topic.multicast.take_filtered();
  for (const FilteredRun& run : filtered) {
    for (auto& reader : topic.readers.numbered())
      reader->on_filtered(now, topic.streams[run.stream].tag(), run.events);
    if (topic.uses.delivers()) topic.delivery.on_filtered(now, run.stream, run.events, run.causes, peer_.fx);
  }
  if (has_moved || !filtered.empty()) release(now, topic);
}

void DeliveryPipeline::notify_ready(Time now, TopicState& topic) {
  start_total_order(now, topic);
  if (topic.progress.ready_sent() || !topic.uses.any() || !topics_.ready(topic.tag)) return;
  for (const RingMember& member : topic.members().all())
    report_left_behind(now, peer_, topic, *member.record);
  topic.progress.note_ready_sent(now, topic.replication ? topic.replication->number : 0);
  peer_.fx.tell({TopicNotice::Kind::ready, topic.tag, {}, 0, {}});
  for (const RingMember& member : topic.members().all()) start_resumed_stream(now, topic, *member.record);
}

void DeliveryPipeline::start_resumed_stream(Time now, TopicState& topic, const MemberRecord& member) {
  wire::ResumedRosterEntry entry;
  if ((member.flags & wire::flag_resumed) == 0 || member.id == peer_.self.id ||
      (topic.ordering ? topic.delivery.total() != nullptr : topic.replica()) ||
      !wire::decode_record(member.body(), entry))
    return;
  const Seq after{std::min(entry.resumption.after, std::uint64_t{1} << 62)};
  // The earlier events were never part of a uniform topic, so none of its members misses them.
  constexpr std::uint64_t always_ms = std::uint64_t{1} << 40;
  const std::chrono::milliseconds idle{topic.ordering ? always_ms
                                                      : std::min(entry.resumption.idle_ms, always_ms)};
  const StreamTag tag = peer_.stream_tag(topic.id, {member.id, member.incarnation});
  if (const auto stream = topic.multicast.start_late_stream(now, tag, after, idle))
    topic.delivery.start_at(*stream, after, peer_.fx);
}

void DeliveryPipeline::report_new_log(TopicState& topic) {
  Ordering& ordering = *topic.ordering;
  const std::uint64_t generation = topic.voter()->generation();
  if (topic.transfers_state() || generation <= ordering.announced.generation()) return;
  if (TotalOrder* total = topic.delivery.total()) total->report_new_log(generation, peer_.fx);
  if (ordering.announced.generation() == 0 || std::exchange(ordering.reported_log, generation) == generation)
    return;
  for (const LinkInfo& link : peer_.links.all())
    if ((link.flags & wire::flag_denials) != 0 && topic.members().find(link.peer))
      peer_.fx.send(link.id, Flow::control, wire::KnownGeneration{topic.channel().tag, false, generation});
}

void DeliveryPipeline::on_position_known(Time now, TopicState& topic) {
  if (topic.ordering->end_position_wait()) notify_ready(now, topic);
}

// Fixes the first sequence number to deliver: the next one, or 1 if the subscriber is older than the topic.
void DeliveryPipeline::start_total_order(Time now, TopicState& topic) {
  TotalOrder* const total = topic.delivery.total();
  if (!total || !topic.uses.delivers() || total->begun() || !topics_.ready(topic.tag)) return;
  TopicState& channel = topic.channel();
  // A voter does not ask other members for the current sequence number. It reads its log.
  if (const OrderVoter* voter = topic.voter()) {
    const OrderVoterView log = voter->view();
    if (log.generation > 0) channel.multicast.raise_mark({log.generation, log.number});
  }
  const std::uint64_t newest = channel.multicast.mark();
  if (topic.multicast.wants_history()) {
    total->begin(1, 0);
  } else {
    const std::uint64_t skipped = BOATO_MUTANT(mutant::joiner_starts_late) ? 20 : 0;
    total->begin(newest + 1 + skipped, channel.multicast.mark_generation());
    total->note_subscribed(now);
    if (const auto generation = generation_of_present_voters(topic))
      total->expect_log(*generation, peer_.self.wall_us(now));
  }
  release(now, topic);
}

Shelf DeliveryPipeline::payload_lookup(TopicState& topic) const {
  Shelf lookup{topic.slot, peer_.cache};
  if (topic.replica())
    lookup.kept = [this, &topic](StreamIndex stream, SeqRange range) {
      std::vector<EventRef> batches;
      storage_.memory().read(topic.id, topic.streams[stream].key(), {range.first, range.first}, batches);
      return batches.empty() ? EventRef{} : batches.front();
    };
  return lookup;
}

// Delivers every event that the topic's order allows now.
void DeliveryPipeline::release(Time now, TopicState& topic) {
  resume_revived(topic);
  if (TotalOrder* total = topic.delivery.total()) {
    if (total->take_missed_log_start()) topic.multicast.report_unproven(now, LossCause::other_log, peer_.fx);
    Shelf lookup = payload_lookup(topic);
    lookup.elsewhere = topic.replication && !topic.replica();
    lookup.at_other_replicas = topic.replication && topic.replication->set.size() > 1;
    const auto lost_upto = [&topic, now](StreamTag stream, SeqRange events) {
      return topic.multicast.judge().judge_stored(now, stream, events);
    };
    do total->drain(now, lookup, peer_.fx);
    while (total->gives_up(now, lost_upto));
    queries_.request_evicted(now, topic);
  }
  if (topic.delivery.gate()) topic.delivery.release(now, payload_lookup(topic), peer_.fx);
  topic.delivery.refill(topic.slot, peer_.cache, peer_.fx);
  if (topic.multicast.is_filtered())
    topic.delivery.each_awaited(
        [&](StreamTag tag, Seq awaited) { topic.multicast.hurry(now, tag, awaited); });
}

}  // namespace boato
