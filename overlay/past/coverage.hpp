// SPDX-License-Identifier: Apache-2.0
// Decides whether the present replicas have synced everything in the copy of a former replica.
// The copy's frontiers are taken once. Later events are acknowledged by the present replicas alone.
#pragma once

#include "overlay/effects/past.hpp"
#include "overlay/stream/kept_streams.hpp"
#include "overlay/wire/replica_set.hpp"

#include <algorithm>
#include <map>
#include <span>

namespace boato {

class Coverage {
 public:
  struct Missing {
    StreamTag stream;
    SeqRange events;
  };
  struct Replica {
    std::map<StreamKey, Missing> missing;
    bool has_answered = false;
  };

  Coverage(const KeptStreams& copy, const wire::ReplicaSet& present) {
    Replica all;
    for (const KeptStream& kept : copy.all())
      if (kept.floor < kept.stored.frontier())
        all.missing[kept.key] = {kept.tag, {next(kept.floor), kept.stored.frontier()}};
    for (const PeerId& peer : present.voters()) replicas_[peer] = all;
  }

  // Applies one page of a replica's synced frontiers.
  void on_frontiers(const PeerId& peer, std::span<const StreamSpan> frontiers, bool is_last) {
    const auto replica = replicas_.find(peer);
    if (replica == replicas_.end()) return;
    for (const StreamSpan& span : frontiers)
      cover(replica->second, {span.publisher, span.incarnation}, span.upto);
    replica->second.has_answered |= is_last;
  }

  // Nobody needs the events that retention has removed from the copy.
  void drop_expired(const KeptStreams& copy) {
    for (auto& [peer, replica] : replicas_)
      std::erase_if(replica.missing, [&](const auto& entry) {
        const KeptStream* kept = copy.find(entry.second.stream);
        return !kept || kept->floor >= entry.second.events.last;
      });
  }

  [[nodiscard]] const std::map<PeerId, Replica>& replicas() const { return replicas_; }

 private:
  static void cover(Replica& replica, const StreamKey& stream, Seq upto) {
    const auto at = replica.missing.find(stream);
    if (at == replica.missing.end()) return;
    SeqRange& events = at->second.events;
    if (upto >= events.last)
      replica.missing.erase(at);
    else
      events.first = std::max(events.first, next(upto));
  }

  std::map<PeerId, Replica> replicas_;
};

}  // namespace boato
