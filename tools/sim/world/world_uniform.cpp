// SPDX-License-Identifier: Apache-2.0
// What is judged of uniform topics, and who dies in them:
//   uniform    when an event is handed out, wherever, a majority of the topic's replicas has held it
// and, by the ghost's rule of agreement, what a process was handed that died right after is handed to all.
#include "tools/sim/world/world.hpp"

#include <algorithm>

namespace boato::sim {

bool World::is_uniform(std::size_t topic) const {
  return topic < topics_.size() &&
         topics_[topic].contract.value_or(Contract{}).reliability == Reliability::uniform;
}

// Also in a life of the replica that is over: what it held then was lost with it.
Seq World::has_held(std::uint32_t topic, const PeerId& voter, const StreamKey& key) const {
  const std::uint32_t i = peer_of(voter);
  const auto before = held_before_.find({topic, voter, key});
  const Seq then = before == held_before_.end() ? Seq{} : before->second;
  return i < peers() && up(i) && id(i) == voter
             ? std::max(then, peers_[i].core->kept_upto(topics_[topic].tag, key))
             : then;
}

// Whether a voter that has started anew has been seated, so that its memory counts.
bool World::counts(std::uint32_t topic, const PeerId& voter) const {
  const std::uint32_t i = peer_of(voter);
  if (!up(i) || id(i) != voter) return false;
  return peers_[i].core->has_seat(topics_[topic].tag);
}

void World::remember_held(std::uint32_t peer) {
  for (std::uint32_t t = 0; t < topics_.size(); ++t) {
    if (!topics_[t].known || !is_uniform(t)) continue;
    const TopicRecord* record = peers_[peer].core->directory().find(topics_[t].tag);
    if (!record || !record->replicas.has(id(peer))) continue;
    if (record->contract.durability == Durability::memory) {
      auto& lost = forgetful_[t];
      std::erase_if(lost, [&](const PeerId& voter) { return voter == id(peer) || counts(t, voter); });
      lost.push_back(id(peer));
      if (lost.size() > record->replicas.size() - record->replicas.quorum())
        ghost_.forgot(now_, topics_[t].tag);
    }
    for (const Ghost::Stream& stream : ghost_.streams()) {
      if (stream.topic != topics_[t].ghost) continue;
      const StreamKey key{stream.id, stream.incarnation};
      if (const Seq upto = has_held(t, id(peer), key); upto > Seq{}) held_before_[{t, id(peer), key}] = upto;
    }
  }
}

void World::judge_uniform(std::uint32_t peer, const Delivery& delivery, bool first) {
  if (first && readers_to_crash_ > 0) {
    --readers_to_crash_;
    at(now_, [this, peer, starts = peers_[peer].starts] {
      if (up(peer) && peers_[peer].starts == starts) crash(peer, false);
    });
  }
  const std::size_t topic = topic_at(delivery.topic);
  if (!is_uniform(topic)) return;
  const auto t = static_cast<std::uint32_t>(topic);
  const auto batch = wire::parse_batch(delivery.batch.bytes(), wire::payload_bytes_limit);
  const TopicRecord* record = peers_[peer].core->directory().find(delivery.topic);
  if (!batch || !record) return;
  const StreamKey key{batch->publisher, batch->incarnation};
  const Seq last{batch->first.raw() + delivery.index + delivery.count - 1U};
  std::size_t held = 0;
  for (const PeerId& voter : record->replicas.voters()) held += has_held(t, voter, key) >= last ? 1 : 0;
  if (held < record->replicas.quorum())
    verdicts_.add(now_, "uniform",
                  "peer " + std::to_string(peer) + " delivers event " + std::to_string(last.raw()) +
                      " of peer " + std::to_string(peer_of(key.publisher)) + ", which " +
                      std::to_string(held) + " of " + std::to_string(record->replicas.size()) +
                      " replicas have held");
}

}  // namespace boato::sim
