// SPDX-License-Identifier: Apache-2.0
#include "overlay/core/directory/topic_mover.hpp"

#include "overlay/core/base/topic_state.hpp"
#include "overlay/core/delivery/moved_streams.hpp"
#include "overlay/effects/unknown_loss.hpp"
#include "overlay/wire/contract.hpp"
#include "overlay/wire/records.hpp"

#include <array>
#include <string>
#include <utility>
#include <vector>

namespace boato {

struct TopicMover::Snapshot {
  UseCounts uses;
  std::string interest;
  struct Delivered {
    StreamTag tag;
    std::optional<StreamKey> key;  // an earlier move leaves a stream unnamed
    Seq frontier;
    std::vector<CachedBatch> batches;  // of another peer's stream, up to the frontier
  };
  std::vector<Delivered> delivered;
  // The frontiers of other peers' streams, whose events a restore has copied.
  std::vector<std::pair<StreamTag, Seq>> restored;
  Seq evicted;                        // own events up to here are no longer held
  std::vector<EventRef> own_batches;  // all own events after `evicted`
  Seq held_back{};                    // local subscribers have had the own events up to here
};

std::string reason_of_move(const TopicRecord& winner) {
  return winner.is_restored()
             ? winner.name + " was restored from a backup"
             : "another declaration of " + winner.name + " is older: open it again with its contract";
}

bool TopicMover::has_outbox(const TopicState& topic) const {
  return topic.on_disk() && (peer_.self.flags & wire::flag_outbox) != 0;
}

TopicMover::Snapshot TopicMover::take_snapshot(const TopicState& old, const TopicRecord& winner) const {
  Snapshot snapshot{old.uses, old.interest.wanted(), {}, {}, {}, {}};
  old.streams.each([&](StreamIndex index, const Stream& stream) {
    if (!old.uses.delivers() || (!stream.named() && stream.frontier() == Seq{})) return;
    const auto key = stream.named() ? std::optional{stream.key()} : std::nullopt;
    // A publisher of release 0.1.0 restarts its stream at 1, so its old positions mean nothing.
    const MemberRecord* publisher = key ? old.members().find(key->publisher) : nullptr;
    const bool restarts = publisher && (publisher->flags & wire::flag_lifecycle) == 0;
    if (restarts || old.ordering) return;
    // The restored log has these events under new IDs, so it must not learn of the originals.
    if (old.replication && winner.is_restored() && stream.tag() != old.multicast.own_tag())
      return snapshot.restored.push_back({stream.tag(), stream.frontier()});
    snapshot.delivered.push_back({stream.tag(), key, stream.frontier(), {}});
    if (stream.tag() == old.multicast.own_tag() || stream.frontier() == Seq{}) return;
    peer_.cache.each(old.slot, index, {Seq{1}, stream.frontier()}, [&](const CachedBatch& batch) {
      if (wire::is_unsigned(winner.contract) || !wire::is_unsigned(batch.bytes.bytes()))
        snapshot.delivered.back().batches.push_back(batch);
      return true;
    });
  });
  const Seq last = old.own_stream.last();
  Seq held;
  snapshot.held_back = old.own_stream.held_back();
  // The backup has the events that were acknowledged.
  if (old.replication &&
      (winner.is_restored() || (has_outbox(old) && winner.contract.durability == Durability::disk))) {
    snapshot.evicted = held = Seq{last.raw() - old.replication->settling.unsettled()};
    if (!has_outbox(old))
      snapshot.own_batches = old.replication->settling.unsettled_batches({next(held), last}, SIZE_MAX);
    return snapshot;
  }
  if (const auto own = old.streams.find(old.multicast.own_tag()); own && last > Seq{})
    peer_.cache.each(old.slot, *own, {Seq{1}, last}, [&](const CachedBatch& batch) {
      if (batch.first != next(held)) {
        snapshot.own_batches.clear();
        snapshot.evicted = Seq{batch.first.raw() - 1};
      }
      snapshot.own_batches.push_back(batch.bytes);
      held = batch.last;
      return true;
    });
  if (held != last) {
    snapshot.own_batches.clear();
    snapshot.evicted = last;
  }
  return snapshot;
}

void TopicMover::move(Time now, TopicState& old, const TopicRecord& winner) {
  const Snapshot snapshot = take_snapshot(old, winner);
  const wire::Resumption evicted = left_behind(now, peer_, old);
  const bool implicit = old.opening.implicit;
  // Subscribers are owed all events of a topic that was declared while they waited. They are not owed the
  // history of an older topic, which only a peer without neighbours can have missed.
  const bool from_first_event = implicit && (old.opening.had_neighbours || peer_.directory.was_exchanged() ||
                                             winner.creator == peer_.self.id);
  const Time opened = old.opening.at;
  replicas_.discard_voter_journal(old);
  // Only its publisher could sign an event of the stored log.
  if (wire::is_unsigned(old.contract()) && !wire::is_unsigned(winner.contract))
    replicas_.delete_stored(old);
  else if (old.replica())
    replicas_.save_record(old, nullptr);
  manager_.destroy(now, old);
  peer_.fx.tell({TopicNotice::Kind::moved, winner.tag, winner.creator, implicit ? 1U : 0U,
                 implicit ? reason_of_declaration(winner) : reason_of_move(winner)});
  // The subscribers have missed what was published in the other topic while they were in this one.
  if (!implicit && snapshot.uses.delivers())
    UnknownLoss{LossCause::other_declaration, winner.tag, peer_.self.wall_us(opened), {}, winner.creator}
        .report(peer_.fx);

  // The topic takes the place of the old one. Order channels can keep the table full all the same.
  TopicState* topic = &manager_.instantiate(now, winner);
  topic->uses = snapshot.uses;
  topic->interest.reset(snapshot.interest);
  if (from_first_event && topic->uses.delivers()) topic->multicast.want_history(true, opened);
  if (!topic->ordering) resume_delivery(now, *topic, snapshot);
  note_left_behind(*topic, evicted);
  const bool in_use = topic->in_use();
  manager_.apply_uses(now, *topic);
  if (in_use) resume_stream(now, *topic, snapshot);
}

// Events that were delivered before the move are not delivered again. This is not possible where voters
// decide, since every event then gets a sequence number.
void TopicMover::resume_delivery(Time now, TopicState& topic, const Snapshot& snapshot) {
  for (const auto& [tag, frontier] : snapshot.restored) topic.streams.add_tombstone({tag, frontier, {}, now});
  for (const auto& [tag, key, frontier, batches] : snapshot.delivered) {
    const bool own = key == StreamKey{peer_.self.id, peer_.self.incarnation};
    // Another peer's stream stays unnamed until it sends again. A history reader would otherwise wait for
    // events that no replica will get.
    auto index = own ? std::nullopt : topic.streams.start_at(now, tag, frontier);
    if (!index) {
      if (!key) continue;
      const auto place =
          topic.streams.find_or_add(now, *key, own ? StreamSet::Room::reserved : StreamSet::Room::shared);
      if (place.found != StreamSet::Found::known && place.found != StreamSet::Found::added) continue;
      if (!own) topic.streams.skip(now, place.index, frontier);
      index = place.index;
    }
    topic.delivery.start_at(*index, frontier, peer_.fx);
    // Other members may lack these events, and their publisher may be gone.
    for (const CachedBatch& cached : batches)
      if (const auto batch = wire::parse_batch(cached.bytes.bytes(), wire::payload_bytes_limit))
        peer_.cache.put(now, {topic.slot, *index, cached.trust, cached.hops, cached.from}, *batch,
                        cached.bytes, peer_.fx);
  }
}

void TopicMover::resume_stream(Time now, TopicState& topic, const Snapshot& snapshot) {
  if (snapshot.evicted > Seq{}) manager_.start_own_stream_after(now, topic, snapshot.evicted);
  topic.own_stream.note_held_back(snapshot.held_back);
  if (const auto own = topic.streams.find(topic.multicast.own_tag()); own && !topic.ordering)
    topic.delivery.start_at(*own, snapshot.held_back, peer_.fx);
  if (outbox_.adopt(now, topic, snapshot.own_batches)) return;
  for (const EventRef& own : snapshot.own_batches) {
    const EventRef batch = wire::is_unsigned(topic.contract()) ? own : publisher_.with_signature(topic, own);
    if (!publisher_.send(now, topic, batch, static_cast<bool>(topic.ordering))) return;
  }
}

}  // namespace boato
