// SPDX-License-Identifier: Apache-2.0
#include "overlay/core/consensus/sequencer_driver.hpp"

#include "overlay/core/base/mutants.hpp"
#include "overlay/core/base/topic_state.hpp"
#include "overlay/order/numbered_run.hpp"
#include "overlay/sequencer/order_voter.hpp"

#include <algorithm>
#include <array>
#include <utility>

namespace boato {
namespace {

constexpr std::size_t announcement_bytes_max = std::size_t{16} << 10;
constexpr std::size_t repeated_runs_max = 64;

// An age limit deletes every announcement except the one that arrived last. Readers need that one to find the
// topic's newest batch, so a follower that has repeated older runs also repeats the newest one.
bool must_repeat_last_run(const Ordering& o) {
  const auto runs = o.voter()->committed();
  return o.announced_old_runs && !o.announced.resuming() && !runs.empty() && runs.back().count > 0 &&
         runs.back().generation == o.announced.generation() &&
         runs.back().number + runs.back().count > o.channel().multicast.mark();
}

// Removes the committed runs that the order channel has already carried.
void discard_announced(Ordering& o) {
  OrderVoter& voter = *o.voter();
  // A restarted voter does not know which committed runs were announced. It keeps only the last ones to
  // announce again: a leader may have crashed before it sent them.
  if (const std::size_t committed = voter.committed().size();
      committed > repeated_runs_max && !voter.has_committed_slot())
    voter.consume(committed - repeated_runs_max);
  const auto announced = [&](const OrderedRun& run) {
    if (run.count == 0 && run.generation == o.announced.generation())
      return o.announced.take_rejection(run.lsn);
    return o.announced.covers(run.generation, {Seq{run.number}, Seq{run.number + run.count - 1}});
  };
  std::size_t count = 0;
  for (const OrderedRun& run : voter.committed()) {
    if (!announced(run)) break;
    ++count;
  }
  if (count == voter.committed().size() && must_repeat_last_run(o)) --count;
  if (BOATO_MUTANT(mutant::new_leader_does_not_repeat) && !voter.is_leader())
    count = voter.committed().size();
  voter.consume(count);
  o.announced.forget_rejections(voter.consumed_lsn());
}

// The leader announces every run that it has not seen on the channel. A leader that started from a snapshot
// does not know what its predecessor failed to announce. A follower therefore announces a run when it has
// seen a later sequence number and misses nothing on the channel.
std::vector<OrderedRun> runs_to_announce(const Ordering& o) {
  const OrderVoter& voter = *o.voter();
  const std::uint64_t newest = o.channel().multicast.mark();
  bool caught_up = !o.announced.resuming();
  o.channel().streams.each(
      [&](StreamIndex, const Stream& s) { caught_up = caught_up && s.frontier() == s.highest(); });
  const auto end = std::ranges::find_if(voter.committed(), [&](const OrderedRun& run) {
    return !voter.is_leader() && (!caught_up || run.number > newest);
  });
  return {voter.committed().begin(), end};
}

}  // namespace

// One step can cause another: an announcement is an event that the channel's replicas store.
void SequencerDriver::run(Time now) {
  while (has_work()) {
    storage_.flush_memory(now);
    topics_.take_due_sequencers(running_);
    for (const TopicTag tag : running_)
      if (TopicState* topic = topics_.edit(tag); topic && topic->ordering) step(now, *topic);
    running_.clear();
  }
}

void SequencerDriver::step(Time now, TopicState& topic) {
  Ordering& o = *topic.ordering;
  o.dequeue_voter();
  if (!o.voter() || !topic.replica()) return;
  if (peer_.leaving) return;  // a peer that has left cannot announce anything
  if (const TopicRecord* record = peer_.directory.find(topic.tag); record && o.voter()->is_superseded()) {
    o.stop_voter();
    channels_.become_voter(now, topic, *record);
  }
  if (const TopicRecord* record = peer_.directory.find(topic.tag); record && o.voter()->has_lost_fork())
    channels_.abandon_fork(now, topic, *record);
  channels_.review_log_creation(topic);
  o.voter()->on_known_generation(topic.known_generation());
  flush_voter(now, topic);
  certify_configuration(now, topic);
  if (o.voter()->has_committed_slot()) {
    delivery_.on_position_known(now, topic);
    delivery_.report_new_log(topic);
  }
  // A restarted voter gets the log at once, but repair would find the missing payloads only later. Their last
  // holder could fail in that time.
  if (const auto lacks = o.voter()->missing_payload()) fetch_payload(now, topic, lacks->first, lacks->second);
  discard_announced(o);
  const std::vector<OrderedRun> runs = runs_to_announce(o);
  if (!runs.empty() && topic.contract().retain_for > Duration{0}) {
    const bool repeats_newest = runs.size() == o.voter()->committed().size() && must_repeat_last_run(o);
    o.announced_old_runs = !o.voter()->is_leader() && !repeats_newest;
  }
  o.voter()->consume(runs.size());
  const std::size_t urgent = o.voter()->records().size();
  o.voter()->store_commit();  // It shares the write of the announcement.
  const bool stores_commit = o.voter()->records().size() > urgent;
  store_records(topic);
  if (stores_commit) storage_.disk_journal().let_last_ride();
  if (!runs.empty()) announce(now, topic, runs);  // this can destroy the topic
}

// Repair does not fetch events that this voter has refused, has taken for retired, or has given up as lost.
// The leader may have numbered them all the same.
void SequencerDriver::fetch_payload(Time now, TopicState& topic, const StreamKey& stream, Seq upto) {
  const StreamTag tag = peer_.stream_tag(topic.id, stream);
  Holder& holder = *topic.replication->holder;
  if (!holder.kept().knows(tag, stream.incarnation)) return;
  if (const KeptStream* ended = holder.kept().find(tag); ended && ended->is_listed() && ended->listed >= upto)
    return topic.voter()->on_payload(now, stream, upto, peer_.fx);
  const KeptStream* kept = holder.kept().find(tag);
  // The voter runs again when the payload that is being written is synced.
  if (kept && kept->stored.frontier() < upto && upto <= kept->asked_upto && !kept->in_flight.empty() &&
      kept->in_flight[0].first == next(kept->stored.frontier()))
    return;
  const Seq committed = topic.voter()->log().decided(stream);
  topic.multicast.judge().on_committed(tag, std::min(upto, committed));
  topic.multicast.expect(now, tag, upto);
  if (kept && kept->begins <= upto && kept->stored.frontier() >= upto)
    return topic.voter()->on_payload(now, stream, {kept->begins, upto}, peer_.fx);
  // A replica that has skipped the lost first events of a stream reports nothing of it as stored.
  if (kept && !kept->lost.empty() && kept->begins > upto)
    return topic.voter()->on_payload(now, stream, {kept->lost.front().first, kept->stored.frontier()},
                                     peer_.fx);
  // A new replica in memory starts a stream where its source does, and never gets the events before that.
  if (kept && !topic.on_disk() && kept->begins > upto && committed >= upto)
    return topic.voter()->on_payload(now, stream, std::min(committed, Seq{kept->begins.raw() - 1}), peer_.fx);
  const auto index = topic.streams.find(tag);
  if (!index || !topic.streams[*index].accounted(upto)) return;
  const Seq needed = next(holder.stored_upto(tag));
  // The later entries of the log lack their payloads too.
  if (!kept || holder.lacks(tag, {needed, needed}))
    topic.replication->catch_up->want(now, tag, stream, std::max(upto, topic.streams[*index].frontier()));
}

void SequencerDriver::flush_voter(Time now, TopicState& topic) {
  OrderVoter& voter = *topic.voter();
  Holder& log = *topic.replication->holder;
  channels_.report_stored(now, topic);
  voter.flush(now, peer_.fx);
  store_records(topic);
  const auto begun = voter.take_skipped();
  // A snapshot makes the log drop the waiting streams below its horizon.
  if (!begun.empty() && log.kept().list.end > 0) channels_.start_scan(now, topic);
  if (topic.transfers_state()) return;
  for (const auto& [key, last] : begun) {
    log.give_up(peer_.stream_tag(topic.id, key), key, last);
    topics_.schedule_sequencer(topic);
  }
}

void SequencerDriver::store_records(TopicState& topic) {
  std::vector<OrderRecord>& records = topic.voter()->records();
  for (OrderRecord& record : records)
    storage_.disk_journal().keep_order(topic.replication->holder->log(), topic.tag, record.mark, record.anew,
                                       std::move(record.bytes));
  records.clear();
}

void SequencerDriver::certify_configuration(Time now, TopicState& topic) {
  Replication& r = *topic.replication;
  const Seats* committed = topic.voter()->configuration();
  if (!r.succession || !committed || committed->number != wire::next_configuration(r.number)) return;
  r.succession->gather(now, committed->peers(), peer_.fx);
}

void SequencerDriver::announce(Time now, TopicState& topic, std::span<const OrderedRun> runs) {
  // With a centralised sequencer, publishers send to the voters only, and the leader forwards the events.
  if (topic.contract().sequencer == Sequencer::centralised &&
      !BOATO_MUTANT(mutant::central_leader_does_not_forward))
    for (const OrderedRun& run : runs)
      topic.multicast.forward_sequenced(now, peer_.stream_tag(topic.id, run.stream),
                                        {run.first, Seq{run.first.raw() + std::max(run.count, 1U) - 1}},
                                        peer_.fx);
  TopicState& channel = topic.channel();
  std::array<std::byte, announcement_bytes_max> buffer;
  while (!runs.empty()) {
    RunWriter writer{buffer};
    std::size_t written = 0;
    for (const OrderedRun& run : runs) {
      const StreamTag tag = peer_.stream_tag(topic.id, run.stream);
      if (!writer.add({run.generation, run.lsn, run.number, tag, run.first, run.count})) break;
      ++written;
    }
    BOATO_CHECK(written > 0);
    runs = runs.subspan(written);
    wire::EventView event;
    event.time_us = peer_.self.wall_us(now);
    event.payload = writer.written();
    auto [slab, begin] = slab_.take(wire::batch_header_bytes + wire::BatchBuilder::event_bytes(event));
    wire::BatchBuilder batch{std::move(slab), begin};
    BOATO_CHECK(batch.add(event));
    if (!publisher_.publish(now, channel, batch, next(channel.own_stream.last()))) return;
  }
}

}  // namespace boato
