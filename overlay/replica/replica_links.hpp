// SPDX-License-Identifier: Apache-2.0
// The links to the replicas of one topic, kept by its publishers and by the replicas among each other: what a
// receipt waits for comes over them at first hand (ordering.md 2). Knows who is reachable and since when too
// few are; does not know what is said over the links.
#pragma once

#include "overlay/effects/effects.hpp"
#include "overlay/effects/link_table.hpp"
#include "overlay/replica/config.hpp"
#include "overlay/wire/replica_set.hpp"

#include <algorithm>
#include <chrono>
#include <cstddef>
#include <utility>
#include <vector>

namespace boato {

class ReplicaLinks {
 public:
  ReplicaLinks(const ReplicaLinksConfig& config, const wire::ReplicaSet& set, const PeerId& self,
               const LinkTable& links)
      : config_{config}, set_{set}, self_{self}, links_{links} {}

  void start(Time now) {
    if (!set_.empty() && !std::exchange(wanted_, true)) due_ = now;
  }
  void stop() {
    wanted_ = false;
    due_ = below_since_ = never;
  }
  // While all are linked it has no deadline. Publishing is refused in a minority, so its end is due at once.
  void wake(Time now) {
    if (wanted_ && minority_ && reachable() >= set_.quorum()) due_ = now;
    if (wanted_ && reachable() < set_.size()) due_ = std::min(due_, now + config_.dial_every / 2);
  }
  void postpone(Time until) { due_ = until; }
  [[nodiscard]] Time next_deadline() const { return due_; }

  // Dials those that are missing; find(peer) answers with their addresses, none if it knows none.
  template <class Find>
  void on_deadline(Time now, Find&& find, Effects& fx) {
    if (due_ > now) return;
    due_ = reachable() == set_.size() ? never : now + config_.dial_every;
    for (const PeerId& peer : set_.voters()) {
      if (peer == self_ || links_.find(peer)) continue;
      const wire::AddressList addresses = find(peer);
      if (!addresses.empty()) fx.dial({peer, addresses});
    }
    if (reachable() >= set_.quorum()) {
      below_since_ = never;
    } else if (below_since_ == never) {
      below_since_ = now;
    }
    minority_ = below_since_ != never && now - below_since_ >= config_.quorum_grace;
  }

  [[nodiscard]] std::size_t reachable() const {
    return static_cast<std::size_t>(std::ranges::count_if(
        set_.voters(), [&](const PeerId& peer) { return peer == self_ || links_.find(peer); }));
  }
  [[nodiscard]] bool uses(const PeerId& peer) const { return wanted_ && set_.has(peer); }
  // Fewer than a quorum are, and were not for a while.
  [[nodiscard]] bool minority() const { return minority_; }

  void on_link_up(const PeerId& peer) {
    std::erase_if(vacant_, [&](const auto& entry) { return entry.first == peer || !set_.has(entry.first); });
  }
  void on_dial_failed(Time now, const DialWish& dial) {
    if (!dial.vacant)
      on_link_up(dial.peer);
    else if (set_.has(dial.peer) && vacant_since(dial.peer) == never)
      vacant_.emplace_back(dial.peer, now);
  }
  // Since then, the host of this replica has answered every dial without it. `never`: it may be running.
  [[nodiscard]] Time vacant_since(const PeerId& peer) const {
    const auto at = std::ranges::find(vacant_, peer, &std::pair<PeerId, Time>::first);
    return at == vacant_.end() ? never : at->second;
  }

 private:
  const ReplicaLinksConfig& config_;
  const wire::ReplicaSet& set_;
  const PeerId self_;
  const LinkTable& links_;
  Time due_ = never, below_since_ = never;
  bool wanted_ = false, minority_ = false;
  std::vector<std::pair<PeerId, Time>> vacant_;
};

}  // namespace boato
