// SPDX-License-Identifier: Apache-2.0
#include "overlay/core/links/stragglers.hpp"

#include <algorithm>

namespace boato {
namespace {

// The allowance grows by this part of the time in which publishers do not wait for the link.
constexpr int allowance_divisor = 2;
constexpr Duration slow_peer_penalty = std::chrono::minutes{1};

}  // namespace

void Stragglers::on_backlog(Time now, LinkInfo& link) {
  const bool straggles = link.backlog >= config_.link_straggling_bytes;
  if (!straggles && !allowances_.contains(link.id)) return;
  Allowance& allowance =
      allowances_.try_emplace(link.id, Allowance{config_.straggler_wait_max, now}).first->second;
  const Duration passed = now - allowance.counted_at;
  allowance.left += allowance.in_use ? -passed : passed / allowance_divisor;
  allowance.left = std::min(allowance.left, config_.straggler_wait_max);
  if (link.lagging) allowance.left = -slow_peer_penalty / allowance_divisor;
  allowance.counted_at = now;
  link.awaited = allowance.in_use = straggles && allowance.left > Duration{0};
}

void Stragglers::on_deadline(Time now) {
  for (const auto& [id, allowance] : allowances_)
    if (LinkInfo* link = links_.edit(id); link && allowance.in_use) on_backlog(now, *link);
}

Time Stragglers::next_deadline() const {
  Time soonest = never;
  for (const auto& [id, allowance] : allowances_)
    if (allowance.in_use) soonest = std::min(soonest, allowance.counted_at + allowance.left);
  return soonest;
}

}  // namespace boato
