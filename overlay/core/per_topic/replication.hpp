// SPDX-License-Identifier: Apache-2.0
// The machines of one replicated topic, side by side: composition only, peer_core passes between them.
#pragma once

#include "overlay/past/catch_up.hpp"
#include "overlay/replica/holder.hpp"
#include "overlay/replica/replica_links.hpp"
#include "overlay/replica/settling.hpp"
#include "overlay/replica/succession.hpp"

#include <algorithm>
#include <optional>
#include <set>

namespace boato {

struct Replication {
  // What the topic's record says of its replicas.
  struct Seats {
    const wire::ReplicaSet& replicas;
    std::uint64_t configuration = 1;
    Digest founding;
  };
  Replication(const ReplicationConfig& config, const Seats& seats, TopicTag tag, const Self& self,
              const LinkTable& table)
      : set{seats.replicas},
        number{seats.configuration},
        founding{seats.founding},
        settling{config.settling, set, tag, self.id, table},
        links{config.links, set, self.id, table} {}
  Replication(const Replication&) = delete;
  Replication& operator=(const Replication&) = delete;

  wire::ReplicaSet set;
  std::uint64_t number;  // of their configuration
  Digest founding;
  Settling settling;
  ReplicaLinks links;
  std::optional<Holder> holder;          // this peer keeps the topic
  std::optional<CatchUp> catch_up;       // It exists together with `holder`.
  Journal* journal = nullptr;            // of `holder`
  std::optional<Succession> succession;  // it has a say in who keeps the topic next
  std::uint64_t whole = 1;               // it holds all that it owes to this configuration
  bool is_unfilled = false;              // It has joined the replicas with an empty store, and still copies.
  Time copied_at{};                      // when it finished copying the events of former replicas
  bool lost = false;                     // its disk is gone, and it has not heard yet what was there
  Time nominated_at = never;             // when this process was last asked to become a replica
  bool began_as_nominee = false;         // its store had nothing of the topic before
  std::set<PeerId> full;                 // replicas whose store has refused the last own events
  bool has_surplus = false;              // This former replica has events that a present one lacks.
  bool told_minority = false;            // publishers were

  // Links or replicas are others than before: machines that rest look again.
  void wake(Time now) {
    links.wake(now);
    if (succession) succession->start(now);
  }
  void on_link_up(Time now, const PeerId& peer) {
    links.on_link_up(peer);
    if (holder && set.has(peer)) catch_up->on_links_changed(now);
    wake(now);
  }
  void on_link_down(Time now, const PeerId& peer) {
    settling.on_link_down(peer);
    if (holder && set.has(peer)) catch_up->on_links_changed(now);
    if (set.has(peer)) wake(now);
  }
  [[nodiscard]] bool is_whole() const { return whole == number; }
  [[nodiscard]] Time next_deadline() const {
    return std::min({settling.next_deadline(), links.next_deadline(),
                     holder ? catch_up->next_deadline() : never,
                     succession ? succession->next_deadline() : never});
  }
  void check_invariants() const {
    settling.check_invariants();
    if (holder) holder->check_invariants();
  }
};

}  // namespace boato
