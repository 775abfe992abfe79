// SPDX-License-Identifier: Apache-2.0
#include "tools/sim/checkers/quorum_checker.hpp"

#include "overlay/core/inspect/topic_view.hpp"
#include "overlay/membership/directory.hpp"
#include "overlay/wire/contract.hpp"
#include "tools/sim/cluster/delivered_events.hpp"

#include <algorithm>

namespace boato::sim {
namespace {

bool is_uniform_topic(const SimTopic* topic) {
  return topic && topic->created && topic->contract.reliability == Reliability::uniform;
}

}  // namespace

Seq QuorumChecker::ever_held(const SimTopic& topic, const PeerId& voter, const StreamKey& stream) const {
  const auto it = held_at_end_.find({topic.index, voter, stream});
  const Seq earlier = it == held_at_end_.end() ? Seq{} : it->second;
  const SimPeer* peer = cluster_.peers.find_running(voter);
  if (!peer) return earlier;
  const Disk* disk = cluster_.disks.find(peer->index());
  const TopicRecord* record = peer->core().directory().find(topic.tag);
  return std::max({earlier, peer->core().kept_upto(topic.tag, stream),
                   disk && record ? disk->held_of_listed(record->id, stream) : Seq{}});
}

std::size_t QuorumChecker::count_holders(const SimTopic& topic, const TopicRecord& record,
                                         const StreamKey& stream, Seq event) const {
  return static_cast<std::size_t>(std::ranges::count_if(record.replicas.voters(), [&](const PeerId& voter) {
    return ever_held(topic, voter, stream) >= event;
  }));
}

// A commit of new voters can reach a member before the record that names them.
bool QuorumChecker::quorum_has_held(const SimTopic& topic, const TopicRecord& record, const StreamKey& stream,
                                    Seq event) const {
  if (count_holders(topic, record, stream, event) >= record.replicas.quorum()) return true;
  for (const SimPeer& other : cluster_.peers) {
    const auto view = other.up() ? other.core().topic(topic.tag) : std::nullopt;
    if (view && view->order) {
      const std::vector<PeerId>& voters = view->order->voters;
      if (2 * std::ranges::count_if(
                  voters, [&](const PeerId& voter) { return ever_held(topic, voter, stream) >= event; }) >
          std::ssize(voters))
        return true;
    }
    const TopicRecord* later = other.up() ? other.core().directory().find(topic.tag) : nullptr;
    if (later && later->configuration() > record.configuration() &&
        count_holders(topic, *later, stream, event) >= later->replicas.quorum())
      return true;
  }
  return false;
}

void QuorumChecker::on_delivery(const SimPeer& peer, const Delivery& delivery) {
  const SimTopic* topic = cluster_.topics.find(delivery.topic);
  const TopicRecord* record = is_uniform_topic(topic) ? peer.core().directory().find(topic->tag) : nullptr;
  if (!record) return;
  if (record->configuration() == 0)
    founders_.try_emplace(topic->index, record->replicas.voters().begin(), record->replicas.voters().end());
  const auto [stream, range] = events_of(delivery);
  // An event stays safe when the replicas change before a slow member delivers it.
  Seq& safe = safe_upto_[{topic->index, stream}];
  if (range.last <= safe) return;
  if (quorum_has_held(*topic, *record, stream, range.last)) {
    safe = range.last;
    return;
  }
  const std::size_t holders = count_holders(*topic, *record, stream, range.last);
  reporter_.violation("uniform", peer.index(),
                      "delivers event " + std::to_string(range.last.raw()) + " of peer " +
                          std::to_string(cluster_.peers.index_of(stream.publisher)) + ", which " +
                          std::to_string(holders) + " of " + std::to_string(record->replicas.size()) +
                          " replicas have held");
}

// A restart of the sequence numbers notifies subscribers that earlier events may be missing.
void QuorumChecker::on_notice(const TopicNotice& notice) {
  if (notice.kind == TopicNotice::Kind::renumbered && is_uniform_topic(cluster_.topics.find(notice.topic)))
    ghost_.forgot(cluster_.now(), notice.topic);
}

void QuorumChecker::on_process_end(const SimPeer& peer) {
  for (const SimTopic& topic : cluster_.topics) {
    if (topic.contract.durability == Durability::memory && cluster_.replicas.stores(peer, topic)) {
      const TopicRecord* own = peer.core().directory().find(topic.tag);
      ghost_.lost_copy(cluster_.now(), topic.ghost_index, own ? own->replicas.quorum() : 1);
    }
    const TopicRecord* record = is_uniform_topic(&topic) ? peer.core().directory().find(topic.tag) : nullptr;
    if (!record) continue;
    if (record->contract.durability == Durability::memory && record->replicas.has(peer.id()))
      note_memory_loss(peer, topic, *record);
    for (const Ghost::Stream& published : ghost_.streams()) {
      if (published.topic != topic.ghost_index) continue;
      const StreamKey stream{published.id, published.incarnation};
      if (const Seq held = ever_held(topic, peer.id(), stream); held > Seq{})
        held_at_end_[{topic.index, peer.id(), stream}] = held;
    }
  }
}

void QuorumChecker::note_memory_loss(const SimPeer& peer, const SimTopic& topic, const TopicRecord& record) {
  std::vector<PeerId>& lost = lost_state_[topic.index];
  // A restarted voter counts again once it has a voter slot.
  std::erase_if(lost, [&](const PeerId& voter) {
    const SimPeer* restarted = cluster_.peers.find_running(voter);
    return voter == peer.id() || (restarted && restarted->core().has_seat(topic.tag));
  });
  lost.push_back(peer.id());
  if (lost.size() > record.replicas.size() - record.replicas.quorum())
    ghost_.forgot(cluster_.now(), topic.tag);
}

bool QuorumChecker::too_few_voters_run(const SimTopic& topic, const TopicRecord& record) const {
  const auto running = std::ranges::count_if(record.replicas.voters(), [&](const PeerId& voter) {
    const SimPeer* peer = cluster_.peers.find_running(voter);
    return peer && peer->staying();
  });
  // After a majority has lost its state, the voters create a new log, which needs all of them.
  const bool new_log = lost_state_.contains(topic.index) && ghost_.has_forgotten(topic.tag);
  return static_cast<std::size_t>(running) < (new_log ? record.replicas.size() : record.replicas.quorum());
}

// If voters die while their number grows, the log needs a larger quorum than the record shows.
bool QuorumChecker::stuck_in_growth(const SimTopic& topic, const TopicRecord& record) const {
  bool needs_more = false;
  for (const SimPeer& peer : cluster_.peers) {
    if (!peer.up() || !record.replicas.has(peer.id())) continue;
    const auto view = peer.core().topic(topic.tag);
    if (!view || !view->order || !view->order->log) continue;
    if (view->order->log->reachable >= view->order->log->needed) return false;
    needs_more |= view->order->log->needed > record.replicas.quorum();
  }
  return needs_more;
}

// "One of three disks is lost while another replica is down." Only the world's own faults count as a loss.
// A replica that says that it has caught up since then takes the excuse away.
bool QuorumChecker::needs_absent_replica(const SimTopic& topic, const TopicRecord& record) const {
  std::size_t running = 0, intact = 0;
  for (const PeerId& voter : record.replicas.voters()) {
    const SimPeer* peer = cluster_.peers.find_running(voter);
    if (!peer) continue;
    ++running;
    const bool has_lost_copy = topic.contract.durability == Durability::disk
                                   ? cluster_.disks.was_wiped(peer->index())
                                   : peer->process().start > 1;
    const auto view = peer->core().topic(topic.tag);
    const bool has_caught_up =
        view && !view->has_lost_its_copy && (!view->order || peer->core().has_seat(topic.tag));
    intact += !has_lost_copy || has_caught_up ? 1 : 0;
  }
  return running < record.replicas.size() && intact < record.replicas.quorum();
}

// A replica in memory that has restarted begins empty, as a replacement does.
bool QuorumChecker::is_new_replica(const SimTopic& topic, const PeerId& voter) const {
  const auto founders = founders_.find(topic.index);
  const SimPeer* peer = cluster_.peers.find_running(voter);
  return founders == founders_.end() || std::ranges::count(founders->second, voter) == 0 ||
         (peer && peer->process().start > 1);
}

void QuorumChecker::check_progress() const {
  constexpr Duration stalled_after = std::chrono::seconds{60};
  for (const SimTopic& topic : cluster_.topics) {
    if (!topic.created || ghost_.is_undecided(topic.ghost_index)) continue;
    for (const SimPeer& peer : cluster_.peers) {
      const auto view = peer.serving() ? peer.core().topic(topic.tag) : std::nullopt;
      const auto since =
          view && view->order && view->order->log ? view->order->log->waits_since : std::nullopt;
      if (since && peer.now() - *since > stalled_after && view->order->log->end != view->order->log->commit)
        reporter_.violation("stalled", peer.index(), "waits in the log of " + topic.name);
    }
  }
}

void QuorumChecker::excuse_topics_without_quorum() {
  for (const SimTopic& topic : cluster_.topics) {
    const TopicRecord* record = cluster_.replicas.record(topic);
    if (cluster_.options.long_faults_end && record && !record->replicas.empty() &&
        (too_few_voters_run(topic, *record) || needs_absent_replica(topic, *record)))
      ghost_.undecided(topic.tag);
    if (record && record->contract.durability == Durability::memory && record->configuration() > 0)
      for (const PeerId& voter : record->replicas.voters())
        if (is_new_replica(topic, voter))
          ghost_.new_replica(topic.ghost_index, cluster_.peers.index_of(voter));
    if (!record || !wire::is_decided(record->contract)) continue;
    if (too_few_voters_run(topic, *record) || stuck_in_growth(topic, *record)) ghost_.undecided(topic.tag);
  }
}

}  // namespace boato::sim
