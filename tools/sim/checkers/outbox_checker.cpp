// SPDX-License-Identifier: Apache-2.0
#include "tools/sim/checkers/outbox_checker.hpp"

#include <algorithm>

namespace boato::sim {

void OutboxChecker::on_notice(const SimPeer& peer, const TopicNotice& notice) {
  if (notice.kind == TopicNotice::Kind::accepted)
    accepted_[{notice.topic, peer.stream()}] = Seq{notice.number};
}

void OutboxChecker::on_disk_wiped(const SimPeer& peer) {
  wiped_stores_ += peer.self().role == NodeRole::storage ? 1 : 0;
  std::erase_if(accepted_, [&](const auto& entry) { return entry.first.second.publisher == peer.id(); });
}

void OutboxChecker::check_end() const {
  for (const auto& [key, last] : accepted_) {
    const SimPeer* publisher = cluster_.peers.find_running(key.second.publisher);
    const SimTopic* topic = cluster_.topics.find(key.first);
    const TopicRecord* record = topic ? cluster_.replicas.record(*topic) : nullptr;
    if (!publisher || !publisher->serving() || !record) continue;
    const auto running = std::ranges::count_if(record->replicas.voters(), [&](const PeerId& voter) {
      return cluster_.peers.find_running(voter) != nullptr;
    });
    if (static_cast<std::size_t>(running) >= record->replicas.quorum() + wiped_stores_)
      check_stream(*record, *publisher, key.second, last);
  }
}

void OutboxChecker::check_stream(const TopicRecord& record, const SimPeer& publisher, const StreamKey& stream,
                                 Seq last) const {
  for (const OutboxView& view : publisher.core().outbox())
    if (view.tag == record.tag && view.events > 0)
      return reporter_.violation(
          "outbox", publisher.index(),
          "still holds " + std::to_string(view.events) + " events of " + record.name + " " + view.obstacle);
  Seq evicted;
  for (const auto& [index, disk] : cluster_.disks.all())
    evicted = std::max(evicted, disk.evicted(record.id, stream));
  for (const PeerId& voter : record.replicas.voters())
    if (const SimPeer* peer = cluster_.peers.find_running(voter);
        peer && evicted < last &&
        !cluster_.disks.find(peer->index())->holds(record.id, stream, {next(evicted), last}))
      reporter_.violation("outbox", peer->index(),
                          "lacks some of the " + std::to_string(last.raw()) + " events that peer " +
                              std::to_string(publisher.index()) + " has accepted in " + record.name);
}

}  // namespace boato::sim
