// SPDX-License-Identifier: Apache-2.0
#include "tools/sim/checkers/durability_checker.hpp"

#include "overlay/membership/directory.hpp"

#include <algorithm>

namespace boato::sim {
namespace {

// A disk can be wiped after it has acknowledged events, and before the publisher receives the acknowledgement
// or sees the link fail.
constexpr Duration acknowledgement_delay_max = std::chrono::seconds{5};

}  // namespace

std::size_t DurabilityChecker::count_holders(const TopicRecord& record, const StreamKey& stream,
                                             SeqRange range) const {
  const SimPeer& publisher = cluster_.peers[cluster_.peers.index_of(stream.publisher)];
  const Time since = publisher.arrivals_since(cluster_.now() - acknowledgement_delay_max);
  return static_cast<std::size_t>(std::ranges::count_if(record.replicas.voters(), [&](const PeerId& voter) {
    const Disk* disk = cluster_.disks.find(cluster_.peers.index_of(voter));
    return disk && (disk->holds(record.id, stream, range) || disk->held(since, record.id, stream, range));
  }));
}

void DurabilityChecker::on_receipt(const SimPeer& publisher, const TakenNotice& receipt) {
  const SimTopic* topic = cluster_.topics.find(receipt.topic);
  const TopicRecord* record = topic ? publisher.core().directory().find(receipt.topic) : nullptr;
  if (record && receipt.stored()) ghost_.acknowledged(topic->ghost_index, publisher.stream(), receipt.last);
  if (!record || record->replicas.empty() || record->contract.durability == Durability::memory) return;
  const SeqRange range{receipt.first, receipt.last};
  std::size_t holders = count_holders(*record, publisher.stream(), range);
  // An acknowledgement can arrive after its replica has handed the events to its successors.
  if (const TopicRecord* newest = holders < receipt.holders ? cluster_.replicas.record(*topic) : nullptr;
      newest && newest->configuration() > record->configuration())
    holders = std::max(holders, count_holders(*newest, publisher.stream(), range));
  if (holders < receipt.holders)
    reporter_.violation("receipt", publisher.index(),
                        "is notified that " + std::to_string(receipt.holders) + " replicas hold " +
                            range_text(range.first, range.last) + " of its stream; " +
                            std::to_string(holders) + " do");
  if (receipt.holders < record->replicas.quorum()) return;
  Acknowledged& events = acknowledged_[{topic->index, publisher.stream()}];
  if (events.voters.empty())
    events.voters.assign(record->replicas.voters().begin(), record->replicas.voters().end());
  events.last_voters.assign(record->replicas.voters().begin(), record->replicas.voters().end());
  add_acknowledged(events, range);
}

void DurabilityChecker::add_acknowledged(Acknowledged& events, SeqRange range) {
  std::vector<SeqRange>& ranges = events.ranges;
  if (ranges.empty() || ranges.back().last.raw() + 1 < range.first.raw()) {
    acknowledged_events_ += range.count();
    ranges.push_back(range);
  } else if (range.last > ranges.back().last) {
    acknowledged_events_ += range.last.raw() - ranges.back().last.raw();
    ranges.back().last = range.last;
  }
}

void DurabilityChecker::on_gap(const SimPeer& peer, const GapNotice& gap) const {
  // The HistoryChecker finds the events that a reader lacks.
  if (gap.by_number && gap.reader != ReaderId{}) return;
  // A peer that started alone, as after a power cut, did not know that sequence numbers had been assigned.
  if (gap.by_number && gap.first == Seq{1}) return;
  const SimTopic* topic = cluster_.topics.find(gap.topic);
  const bool expired = gap.reason == GapReason::expired;
  if (!topic || (!expired && gap.reason != GapReason::lost)) return;
  // With long faults, the delivery oracle judges each gap by the retention.
  if (cluster_.options.long_faults_end) return;
  if (cluster_.replicas.evicted(*topic, {gap.publisher, gap.incarnation}, gap.last) == expired) return;
  reporter_.violation(
      "expired", peer.index(),
      "is notified that " + range_text(gap.first, gap.last) +
          (expired ? " have expired, and every replica keeps them" : " are lost, and they have expired"));
}

void DurabilityChecker::check_deletion(const SimPeer& peer, TopicTag tag) const {
  const TopicRecord* record = peer.core().directory().find(tag);
  const Disk* own = cluster_.disks.find(peer.index());
  if (!record || !own) return;
  const auto is_last_copy = [&](const StreamKey& stream, Seq seq) {
    return seq > own->floor(record->id, stream) &&
           std::ranges::all_of(cluster_.disks.all(), [&](const auto& disk) {
             return disk.second.holds(record->id, stream, {seq, seq}) == (disk.first == peer.index());
           });
  };
  for (const auto& [key, events] : acknowledged_) {
    if (cluster_.topics[key.first].tag != tag) continue;
    for (const SeqRange& range : events.ranges)
      for (Seq seq = range.first; seq <= range.last; seq = next(seq))
        if (is_last_copy(key.second, seq))
          return reporter_.violation("last copy", peer.index(),
                                     "deletes the only copy of event " + std::to_string(seq.raw()) +
                                         " of peer " +
                                         std::to_string(cluster_.peers.index_of(key.second.publisher)));
  }
}

void DurabilityChecker::on_notice(const SimPeer& peer, const TopicNotice& notice) {
  if (notice.kind == TopicNotice::Kind::copy_deleted) check_deletion(peer, notice.topic);
  if (notice.kind != TopicNotice::Kind::renumbered || notice.peer != PeerId{}) return;
  const SimTopic* topic = cluster_.topics.find(notice.topic);
  if (!topic || topic->contract.durability != Durability::disk) return;
  // The new log may reach a subscriber before the record of the recovery does.
  for (const SimPeer& other : cluster_.peers) {
    const TopicRecord* record = other.up() ? other.core().directory().find(topic->tag) : nullptr;
    if (record && wire::recoveries_in(record->configuration()) > 0) return ghost_.refounded(notice.topic);
  }
  reporter_.violation("total", peer.index(), "is notified that the sequence numbers of a disk topic restart");
}

bool DurabilityChecker::majority_lost(const Acknowledged& events) const {
  const auto lacks_majority = [&](const std::vector<PeerId>& voters) {
    const auto lost = std::ranges::count_if(voters, [&](const PeerId& voter) {
      const SimPeer* peer = cluster_.peers.find_machine(voter);
      return !peer || cluster_.disks.was_wiped(peer->index());
    });
    return static_cast<std::size_t>(lost) > (voters.size() - 1) / 2;
  };
  return lacks_majority(events.voters) || lacks_majority(events.last_voters);
}

bool DurabilityChecker::majority_wiped(const Acknowledged& events) const {
  const auto wiped = std::ranges::count_if(events.voters, [&](const PeerId& voter) {
    return cluster_.disks.was_wiped(cluster_.peers.index_of(voter));
  });
  return static_cast<std::size_t>(wiped) > (events.voters.size() - 1) / 2;
}

void DurabilityChecker::check_end() const {
  for (const SimPeer& peer : cluster_.peers)
    if (peer.serving()) check_member_receipts(peer);
  for (const auto& [key, events] : acknowledged_) {
    const TopicRecord* record = cluster_.replicas.record(cluster_.topics[key.first]);
    // A recovery keeps only what its survivor holds.
    if (record && !majority_lost(events) && wire::recoveries_in(record->configuration()) == 0)
      check_replicas(*record, key.second, events);
  }
}

void DurabilityChecker::check_member_receipts(const SimPeer& publisher) const {
  // The only survivor cannot tell crashes from a partition, and a peer that is cut off gets no receipt.
  if (std::ranges::none_of(cluster_.peers,
                           [&](const SimPeer& peer) { return peer.up() && &peer != &publisher; }))
    return;
  for (const SimTopic& topic : cluster_.topics) {
    const TopicRecord* record = topic.created ? publisher.core().directory().find(topic.tag) : nullptr;
    if (!record || !record->replicas.empty() || record->contract.reliability == Reliability::unreliable)
      continue;
    // An event that has expired while its publisher was cut off gets no receipt.
    if (const auto end = cluster_.options.long_faults_end;
        end && end->time_since_epoch() > record->contract.retain_for)
      continue;
    if (const std::uint64_t missing = publisher.core().untaken_events(topic.tag); missing > 0)
      reporter_.violation("receipt", publisher.index(),
                          "lacks the receipts of " + std::to_string(missing) + " events in " + topic.name);
  }
}

void DurabilityChecker::check_replicas(const TopicRecord& record, const StreamKey& stream,
                                       const Acknowledged& events) const {
  // A replica cannot fetch what retention has removed at the others.
  Seq evicted;
  for (const auto& [index, disk] : cluster_.disks.all())
    evicted = std::max(evicted, disk.evicted(record.id, stream));
  for (SeqRange range : events.ranges)
    for (const PeerId& voter : record.replicas.voters()) {
      range.first = std::max(range.first, next(evicted));
      if (range.first > range.last) break;
      const SimPeer* peer = cluster_.peers.find_machine(voter);
      if (!peer || cluster_.disks.find(peer->index())->holds(record.id, stream, range)) continue;
      reporter_.violation("acked", peer->index(),
                          "lacks some of " + range_text(range.first, range.last) + " of peer " +
                              std::to_string(cluster_.peers.index_of(stream.publisher)) +
                              ", which was acknowledged as stored by a quorum");
    }
}

}  // namespace boato::sim
