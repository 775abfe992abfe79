// SPDX-License-Identifier: Apache-2.0
// Adds up the last hour of all peers. Each peer keeps its own samples, so the first survey brings the whole
// hour.
#pragma once

#include "node/health/overlay.hpp"

#include <algorithm>
#include <map>
#include <vector>

namespace boato::health {

class History {
 public:
  // The last slot that the peer has reported, by its own clock.
  [[nodiscard]] std::uint64_t reported_upto(const PeerId& peer) const {
    const auto known = reported_.find(peer);
    return known == reported_.end() ? 0 : known->second.slot;
  }

  // Takes the samples out of the reports.
  void add(Answers& answers) {
    const auto now_us = static_cast<std::uint64_t>(answers.at.time_since_epoch().count());
    const std::uint64_t now = now_us / report::slot_us;
    for (auto& [id, node] : answers.reports.by_peer) {
      // The peer's clock may differ. The difference wraps around if it is negative.
      const std::uint64_t ahead =
          (node.wall_us + report::slot_us / 2 - now_us % report::slot_us) / report::slot_us - now;
      for (const report::Sample& sample : std::exchange(node.history, {})) {
        reported_[id] = {sample.slot, now};
        if (const std::uint64_t slot = sample.slot - ahead; slot <= now)
          add_sample(slot, sample, id == answers.self);
      }
    }
    const std::uint64_t oldest = now - report::slots_kept;
    sums_.erase(sums_.begin(), sums_.lower_bound(oldest));
    std::erase_if(reported_, [&](const auto& entry) { return entry.second.heard_in < oldest; });
    complete_below_ = (now_us - report::slot_us / 10) / report::slot_us;
  }

  [[nodiscard]] std::vector<report::Sample> samples() const {
    std::vector<report::Sample> complete;
    for (const auto& [slot, sum] : sums_)
      if (slot < complete_below_) complete.push_back(sum);
    return complete;
  }

 private:
  struct Reported {
    std::uint64_t slot = 0, heard_in = 0;
  };

  // All registers are alike, so the own one counts the nodes if this peer was running.
  void add_sample(std::uint64_t slot, const report::Sample& sample, bool is_own) {
    const auto [at, is_new] = sums_.try_emplace(slot);
    report::Sample& sum = at->second;
    sum.slot = slot;
    sum.published += sample.published;
    sum.sent_bytes += sample.sent_bytes;
    sum.store_bytes += sample.store_bytes;
    if (!is_new && !is_own) return;
    sum.nodes_up = sample.nodes_up;
    sum.nodes_down = sample.nodes_down;
  }

  std::map<std::uint64_t, report::Sample> sums_;
  std::map<PeerId, Reported> reported_;
  std::uint64_t complete_below_ = 0;  // some peers have not closed the later slots yet
};

}  // namespace boato::health
