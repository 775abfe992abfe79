// SPDX-License-Identifier: Apache-2.0
#include "overlay/core/consensus/reconfigurator.hpp"

#include "overlay/core/base/topic_state.hpp"
#include "overlay/core/delivery/moved_streams.hpp"
#include "overlay/core/replicas/lost_replicas.hpp"
#include "overlay/core/replicas/voter_releases.hpp"
#include "overlay/effects/unknown_loss.hpp"
#include "overlay/membership/replica_history.hpp"
#include "overlay/past/numbered_reader.hpp"
#include "overlay/past/reading.hpp"
#include "overlay/sequencer/order_voter.hpp"

#include <algorithm>
#include <string>
#include <utility>
#include <vector>

namespace boato {
namespace {

bool was_told_live(const TopicState& topic) {
  return std::ranges::any_of(topic.readers.plain(),
                             [](const auto& reading) { return reading->reader.live(); });
}

// The survivor alone is a quorum, so it announces numbers at once. Gossip is slower than those, and a member
// would deliver events that no quorum of the replicas in its record has held.
void send_recovery_ahead(Time now, PeerContext& peer, const TopicState& topic, const TopicRecord& record) {
  for (const LinkInfo& link : peer.links.all())
    if (!link.leads_to_leaf() && topic.members().find(link.peer))
      peer.directory.send_whole(now, link.id, record, peer.fx, Flow::control);
}

}  // namespace

void Reconfigurator::on(Time now, const LinkInfo& from, const wire::Nominate& message) {
  if (message.step == wire::NominateStep::ready) return prepare_as_nominee(now, from, message);
  TopicState* topic = topics_.edit(message.topic);
  if (!topic || !topic->replica() || !topic->replication->succession)
    return peer_.drop_unknown_topic(from, message.topic);
  Replication& r = *topic->replication;
  if (r.succession->by_log()) return propose_voters(now, *topic, from, message);
  r.succession->on(from, message, r.is_whole(), peer_.fx);
  if (const std::uint64_t ticket = r.succession->take_unsaved())
    replicas_.save_record(*topic, peer_.directory.find(message.topic), ticket);
}

void Reconfigurator::on(Time now, const LinkInfo& from, const wire::Nominated& message) {
  TopicState* topic = topics_.edit(message.topic);
  if (!topic || !topic->replication || !topic->replication->succession)
    return peer_.drop_unknown_topic(from, message.topic);
  const std::vector<std::byte> certificate = topic->replication->succession->on(now, from, message, peer_.fx);
  const TopicRecord* record = peer_.directory.find(message.topic);
  if (certificate.empty() || !record) return;
  peer_.directory.configure(now, message.topic, certificate, peer_.active_links(), peer_.fx);
  if (const std::vector<std::byte> summary = sign_due_summary(peer_.self, *record); !summary.empty())
    peer_.directory.configure(now, message.topic, summary, peer_.active_links(), peer_.fx);
}

// A nominee answers only when it has caught up. The nominating replica repeats its request until then.
void Reconfigurator::prepare_as_nominee(Time now, const LinkInfo& from, const wire::Nominate& message) {
  const auto proposed = wire::ReplicaSet::parse(message.replicas);
  if (!proposed) return peer_.reject_malformed(from);
  const TopicRecord* record = peer_.directory.find(message.topic);
  if (!record || !proposed->has(peer_.self.id) || !record->replicas.has(from.peer) || peer_.leaving ||
      peer_.handing_over || wire::next_configuration(record->configuration()) != message.number ||
      !replicas_.can_replicate(record->contract) || !replicas_.placer().accepts_replica(now, *record) ||
      (record->contract.durability != Durability::disk && !wire::is_decided(record->contract)))
    return;
  TopicState* topic = manager_.ensure_open(now, *record, from.peer);
  if (!topic) return;
  if (!topic->replica() && !storage_.disk_journal().is_dropping()) become_replica(now, *topic, *record);
  if (!topic->replica()) return manager_.apply_uses(now, *topic);
  topic->replication->nominated_at = now;
  bool ready = replicas_.catch_up(now, *topic, record->replicas);
  if (topic->ordering) {
    // A recovery from an unfinished copy needs the sequence numbers, so they are copied beside the events.
    if (topic->on_disk()) channels_.become_replica(now, *topic, *record);
    if (ready) channels_.become_voter(now, *topic, *record);
    TopicState& channel = topic->channel();
    ready = channel.replica() && replicas_.catch_up(now, channel, record->replicas) && ready;
  }
  if (ready)
    peer_.fx.send(from.id, Flow::control,
                  wire::Nominated{message.topic, message.number, message.step, message.round, true, 0, {}});
  manager_.apply_uses(now, *topic);
}

// Signs a configuration that the log has committed. Otherwise proposes it to the log.
void Reconfigurator::propose_voters(Time now, TopicState& topic, const LinkInfo& from,
                                    const wire::Nominate& message) {
  const auto proposed = wire::ReplicaSet::parse(message.replicas);
  if (!proposed) return peer_.reject_malformed(from);
  OrderVoter* const voter = topic.voter();
  if (!voter || message.step != wire::NominateStep::accept) return;
  const Replication& r = *topic.replication;
  if (const Seats* committed = voter->configuration(); committed && committed->number == message.number)
    return r.succession->testify(from, message, committed->peers(), committed->generation, peer_.fx);
  voter->ask_for_commit_if_removed(from.peer, peer_.fx);
  if (message.number != wire::next_configuration(r.number) || !r.set.has(from.peer) ||
      r.succession->drops_one(*proposed, from.peer))
    return;
  voter->propose_voters(now, message.number, *proposed, false);
  topics_.schedule_sequencer(topic);
}

void Reconfigurator::on_deadline(Time now, TopicState& topic) {
  Replication& r = *topic.replication;
  replicas_.advance_state_transfer(now, topic);
  if (!topic.is_channel()) review_lost_replicas(now, peer_, topic, replicas_);
  if (const OrderVoter* voter = topic.voter();
      voter && voter->log().limits_starts() == all_voters_have(peer_, r.set, wire::flag_ranks))
    topics_.edit_voter(topic)->limit_starts(!voter->log().limits_starts());
  if (!r.succession || r.succession->next_deadline() > now) return;
  bool caught_up = r.is_whole();
  if (r.succession->by_log()) {
    const Seats* committed = topic.voter() ? topic.voter()->configuration() : nullptr;
    if (committed) sequencers_.certify_configuration(now, topic);
    caught_up =
        caught_up && committed && committed->number == r.number && topic.channel().replication->is_whole();
  }
  const auto choose = [&](std::span<const PeerId> stay) {
    const TopicRecord* record = peer_.directory.find(topic.tag);
    return record ? replicas_.placer().choose(now, *record, topic.contract().replicas, stay) : r.set;
  };
  r.succession->on_deadline(now, caught_up, choose, peer_.fx);
  r.succession->each_far([&](const PeerId& nominee) {
    if (const auto addresses = peer_.addresses_of(topic, nominee); !addresses.empty())
      peer_.fx.dial({nominee, addresses});
  });
}

// A newcomer that has restarted has forgotten its nomination. If the log names it already, an election may
// need its vote, and the replica that nominated it may be gone.
void Reconfigurator::recall_newcomers(Time now, TopicState& topic) {
  constexpr Duration stalled_after = std::chrono::seconds{1};
  const Replication& r = *topic.replication;
  const Seats* newest = topic.voter()->newest_configuration();
  if (!newest || newest->number != wire::next_configuration(r.number) || !r.set.has(peer_.self.id)) return;
  if (const auto since = topic.voter()->view().waits_since; !since || now - *since < stalled_after) return;
  const std::vector<std::byte> packed = newest->peers().packed();
  for (const Seat& seat : newest->voters) {
    if (r.set.has(seat.peer)) continue;
    if (const LinkInfo* link = peer_.links.find(seat.peer))
      peer_.fx.send(link->id, Flow::control,
                    wire::Nominate{topic.tag, newest->number, wire::NominateStep::ready, 0, packed});
    else if (const auto addresses = peer_.addresses_of(topic, seat.peer); !addresses.empty())
      peer_.fx.dial({seat.peer, addresses});
  }
  review_lost_replicas(now, peer_, topic, replicas_);
}

void Reconfigurator::become_replica(Time now, TopicState& topic, const TopicRecord& record) {
  replicas_.open_log(now, topic, record, true);
  if (!topic.replica()) return;
  ReplicaManager::fetch_passed_events(now, topic);
  manager_.apply_uses(now, topic);  // a replica receives every event, whatever the application wants
  if (topic.role.joined()) topic.multicast.start_from_store(now);
  rosters_.announce_interest(now, topic);
}

void Reconfigurator::on_store_replaced(Time now, Incarnation store) {
  std::vector<TopicTag> lost;
  std::set<LinkId> publishers;
  for (const auto& open : topics_.all()) {
    if (open->is_channel() || !open->replica() || !open->on_disk()) continue;
    lost.push_back(open->tag);
    for (const KeptStream& kept : open->replication->holder->kept().all())
      if (const LinkInfo* link = peer_.links.find(kept.key.publisher)) publishers.insert(link->id);
    replicas_.delete_log(topics_.edit(*open));
  }
  storage_.on_store_replaced(store);
  for (const TopicTag tag : lost) {
    TopicState& topic = *topics_.edit(tag);
    if (const TopicRecord* record = peer_.directory.find(tag);
        record && record->replicas.has(peer_.self.id)) {
      storage_.note_lost(topic.id);
      become_replica(now, topic, *record);
      if (!topic.ordering) continue;
      storage_.note_lost(topic.channel().id);
      channels_.become_voter(now, topic, *record);
    } else {
      manager_.apply_uses(now, topic);
    }
  }
  // A publisher counts an acknowledgement as long as its link lives.
  for (const LinkId link : publishers) peer_.fx.close(link, CloseReason::idle);
}

void Reconfigurator::apply_configuration(Time now, TopicState& topic, const TopicRecord& record) {
  Replication& r = *topic.replication;
  if (r.number >= record.configuration()) return;
  // A subscriber that has had no number of the lost log cannot tell it from the new one.
  if (const TotalOrder* total = topic.delivery.total();
      total && total->begun() && total->generation() == 0 &&
      wire::recoveries_in(record.configuration()) > wire::recoveries_in(r.number) && !topic.on_disk())
    UnknownLoss{LossCause::other_log, topic.tag, record.created_us}.report(peer_.fx);
  const wire::ReplicaSet before = std::exchange(r.set, record.replicas);
  const bool named = r.set.has(peer_.self.id);
  r.number = record.configuration();
  r.nominated_at = never;
  r.has_surplus = false;
  if (topic.history_server) topic.history_server->coverage.reset();
  r.began_as_nominee = r.began_as_nominee && !named;
  r.settling.reseat(before, peer_.fx);
  if (!topic.is_channel()) peer_.fx.tell({TopicNotice::Kind::reconfigured, topic.tag, {}, r.set.size(), {}});
  topic.readers.on_replicas_changed(now);
  if (r.succession) r.succession->on_change(now);
  if (r.succession && wire::is_recovery(r.number)) r.succession->hurry(now);
  r.wake(now);
  replicas_.report_quorum(topic);
  if (!r.holder && named && !topic.is_channel()) become_replica(now, topic, record);
  if (!topic.transfers_state()) r.whole = r.number;
  if (!topic.on_disk() && topic.history_server &&
      !named) {  // it starts a new transfer if it is nominated again
    r.lost = false;
    topic.history_server->transfer.reset();
  }
  // A recovery declares the survivor's copy to be all that is left.
  if (topic.replica() && named && wire::is_recovery(r.number) && std::exchange(r.lost, false))
    replicas_.resume_acknowledging(topic);
  if (topic.replica()) {
    if (topic.on_disk() && before.size() != r.set.size()) replicas_.update_retention(topic);
    replicas_.save_record(topic, &record);
    if (topic.transfers_state() && named)
      replicas_.start_state_transfer(now, topic, record.former(), r.number);
    storage_.count_own_copy(topic);
  }
  if (topic.ordering) apply_voters(now, topic, record);
}

void Reconfigurator::apply_contract(Time now, TopicState& topic, const TopicRecord& record) {
  replicas_.apply_contract(now, topic, record);
  topic.multicast.set_retention(wire::retention_in_caches(record.contract));
  if (topic.ordering) replicas_.apply_contract(now, topic.channel(), channels_.channel_record(record));
  peer_.fx.tell({TopicNotice::Kind::reconfigured, topic.tag, {}, record.replicas.size(), {}});
}

void Reconfigurator::apply_voters(Time now, TopicState& topic, const TopicRecord& record) {
  if (wire::is_recovery(record.configuration()) && record.replicas.has(peer_.self.id))
    send_recovery_ahead(now, peer_, topic, record);
  TopicState& channel = topic.channel();
  apply_configuration(now, channel, channels_.channel_record(record));
  if (topic.voter() && channels_.is_outdated(*topic.voter(), record)) topic.ordering->stop_voter();
  if (topic.replica() && record.replicas.has(peer_.self.id)) channels_.become_voter(now, topic, record);
  if (OrderVoter* voter = topic.voter())
    voter->propose_voters(now, record.configuration(), record.replicas, true);
  topics_.schedule_sequencer(topic);
  delivery_.apply_early_numbers(now, channel);
  readers_.pass_numbers(now, channel);
}

bool Reconfigurator::same_channel(const TopicState& topic, const TopicRecord& record) const {
  return !topic.ordering || topic.channel().id == channels_.channel_record(record).id;
}

void Reconfigurator::adopt_record(Time now, TopicState& topic, const TopicRecord& record) {
  Replication& r = *topic.replication;
  // A replica that lost its disk may have created the topic again before it heard from the others.
  const bool lost = replicas_.lost_its_copy(record);
  if (r.founding == record.genesis_hash) return;
  if (r.set == record.replicas && r.number == record.configuration() && !lost &&
      same_channel(topic, record)) {
    r.founding = record.genesis_hash;
    if (OrderVoter* voter = topic.voter()) voter->set_genesis(record.genesis_hash);
    if (r.succession) r.succession->on_change(now);
    if (topic.replica()) replicas_.save_record(topic, &record);
    return;
  }
  replicas_.discard_voter_journal(topic);
  // A reader that is live has passed the place of the events that the other log had.
  if (topic.on_disk() && !topic.ordering && was_told_live(topic))
    UnknownLoss{LossCause::other_declaration, topic.tag, record.created_us, {}, record.creator}.report(
        peer_.fx);
  if (topic.history_server) topic.history_server->trimmer = {};
  r.set = record.replicas;
  const bool named = r.set.has(peer_.self.id);
  r.number = record.configuration();
  r.founding = record.genesis_hash;
  r.began_as_nominee = false;
  r.lost = lost;
  r.whole = !topic.transfers_state() ? r.number : lost ? 0 : 1;
  if (r.succession) r.succession->on_change(now);
  r.wake(now);
  r.settling.restart();
  peer_.fx.tell({TopicNotice::Kind::reconfigured, topic.tag, {}, r.set.size(), {}});
  topic.readers.on_replicas_changed(now);
  if (const auto own = topic.streams.find(topic.multicast.own_tag()); own && !topic.own_stream.empty())
    peer_.cache.each(topic.slot, *own, {Seq{1}, topic.own_stream.last()}, [&](const CachedBatch& batch) {
      r.settling.published(now, batch.first, batch.last, batch.bytes);
      return true;
    });
  if (!r.holder && named) become_replica(now, topic, record);
  if (topic.replica()) {
    replicas_.save_record(topic, &record);
    if (topic.transfers_state() && named && !r.is_whole())
      replicas_.start_state_transfer(now, topic, record.former(), r.number);
    storage_.count_own_copy(topic);
  }
  if (topic.ordering) adopt_voters(now, topic, record);
}

// The sequence numbers of the losing record become void, and subscribers are notified. Events that were
// already delivered here are not delivered again.
void Reconfigurator::adopt_voters(Time now, TopicState& topic, const TopicRecord& record) {
  channels_.close(topic);
  if (TotalOrder* total = topic.delivery.total()) total->follow_others();
  if (UniformGate* gate = topic.delivery.gate()) gate->follow_others();
  channels_.open(now, topic, record);
  if (topic.members().census().polling > 0) rosters_.announce_role(now, topic);
  if (note_left_behind(topic, left_behind(now, peer_, topic)) && topic.role.joined())
    rosters_.renew_own_entry(now, topic);
  for (auto& reader : topic.readers.numbered()) reader->begin_anew(now);
  if (topic.replica()) topic.replication->holder->raise_all();
  if (topic.role.joined()) channels_.start(now, topic);
  topic.progress.repeat_ready();
  const char* consequence = topic.delivery.total()
                                ? "the sequence numbers so far are void, and events may be "
                                  "missing until the subscription is ready again"
                                : "other subscribers may miss the events delivered so far";
  peer_.fx.tell({TopicNotice::Kind::renumbered, topic.tag, record.creator, 0,
                 "another declaration of " + topic.name + " is older: " + consequence});
  delivery_.notify_ready(now, topic);
}

}  // namespace boato
