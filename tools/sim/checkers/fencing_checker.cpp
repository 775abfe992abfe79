// SPDX-License-Identifier: Apache-2.0
#include "tools/sim/checkers/fencing_checker.hpp"

#include "overlay/core/inspect/topic_view.hpp"
#include "overlay/effects/link_table.hpp"
#include "overlay/past/cursor_view.hpp"

#include <algorithm>

namespace boato::sim {
namespace {

constexpr Duration fencing_time_max = std::chrono::seconds{5};

}  // namespace

bool FencingChecker::connected(const SimPeer& a, const SimPeer& b) const {
  const Conditions& conditions = cluster_.network.conditions();
  return &a == &b || (a.serving() && b.serving() && a.core().links().find(b.id()) &&
                      conditions.passes(a.index(), b.index()) && conditions.passes(b.index(), a.index()));
}

bool FencingChecker::reaches_quorum(const SimPeer& peer, const SimTopic& topic) const {
  const TopicRecord* record = cluster_.replicas.record(topic);
  if (!record || !peer.serving() || !cluster_.replicas.has_current_record(peer, topic)) return false;
  const auto reached = std::ranges::count_if(record->replicas.voters(), [&](const PeerId& voter) {
    const SimPeer* replica = cluster_.peers.find_machine(voter);
    return replica && connected(peer, *replica);
  });
  return static_cast<std::size_t>(reached) >= record->replicas.quorum();
}

void FencingChecker::on_events(const SimPeer& peer, ReaderId id) {
  const SimReader* reader = cluster_.readers.find(peer.index(), id);
  if (!reader || reader->durable == 0) return;
  const SimTopic& topic = cluster_.topics[reader->topic];
  const Time now = cluster_.now();
  Time rival_delivery{};
  for (const SimReader& rival : cluster_.readers.all())
    if (&rival != reader && rival.durable == reader->durable &&
        reaches_quorum(cluster_.peers[rival.process.peer], topic))
      rival_delivery = std::max(rival_delivery, rival.last_delivery);
  const bool contested = reaches_quorum(peer, topic) && now - rival_delivery <= fencing_time_max;
  // A reader that was paused has not competed in the meantime.
  if (!contested || now - reader->last_delivery > fencing_time_max) contested_since_.erase(reader->index);
  if (!contested) return;
  const Time since = contested_since_.try_emplace(reader->index, now).first->second;
  if (rival_delivery - since <= fencing_time_max) return;
  reporter_.violation("fenced", peer.index(),
                      "continues the durable subscription " + std::to_string(reader->durable) +
                          ", and so does another reader");
}

std::size_t FencingChecker::count_supporters(const SimPeer& owner, std::size_t durable,
                                             const TopicRecord& record) const {
  const std::string name = ReaderTable::cursor_name(durable);
  const auto owned = [&](const CursorView& cursor) {
    return cursor.name == name && cursor.owner == owner.id();
  };
  return static_cast<std::size_t>(std::ranges::count_if(record.replicas.voters(), [&](const PeerId& voter) {
    const SimPeer* replica = cluster_.peers.find_machine(voter);
    if (!replica || !connected(owner, *replica)) return false;
    for (const TopicView& topic : replica->core().topics())
      if (topic.tag == record.tag) return std::ranges::any_of(topic.cursors, owned);
    return false;
  }));
}

bool FencingChecker::may_replace(const SimReader& reader, const PeerId& successor) const {
  // A reader without a delivery may never have been the owner.
  if (reader.first_delivery == never) return true;
  // A wiped disk has forgotten the owner.
  if (std::ranges::any_of(cluster_.disks.all(), [](const auto& entry) { return entry.second.wiped(); }))
    return true;
  // A successor without an earlier delivery has opened later, or has waited for the replicas. If two peers
  // created the topic, each creation record had its own owner.
  const std::uint32_t peer = cluster_.peers.index_of(successor);
  return std::ranges::any_of(cluster_.readers.all(), [&](const SimReader& other) {
    return other.process.peer == peer && other.durable == reader.durable &&
           (other.first_delivery >= reader.opened || other.creation_record != reader.creation_record);
  });
}

void FencingChecker::on_notice(const SimPeer& peer, const TopicNotice& notice) const {
  if (notice.kind != TopicNotice::Kind::fenced || notice.peer == peer.id()) return;
  const SimReader* reader = cluster_.readers.find(peer.index(), notice.reader);
  if (!reader) return;
  const SimTopic& topic = cluster_.topics[reader->topic];
  const TopicRecord* record = cluster_.replicas.record(topic);
  if (!record || !cluster_.replicas.has_current_record(peer, topic)) return;
  const std::string text = "gives up the durable subscription " + std::to_string(reader->durable);
  // The replicas' views name the owning peer, so they do not tell two of its readers apart.
  const bool is_ambiguous = std::ranges::any_of(cluster_.readers.all(), [&](const SimReader& other) {
    return other.process.peer == peer.index() && other.durable == reader->durable && &other != reader;
  });
  if (!is_ambiguous &&
      count_supporters(peer, reader->durable, *record) > record->replicas.size() - record->replicas.quorum())
    reporter_.violation("usurped", peer.index(),
                        text + ", although no quorum has assigned it to another reader");
  if (!may_replace(*reader, notice.peer))
    reporter_.violation("usurped", peer.index(), text + " to a previous owner");
}

}  // namespace boato::sim
