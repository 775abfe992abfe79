// SPDX-License-Identifier: Apache-2.0
#include "node/gateway/amqp/ranking.hpp"

#include <algorithm>
#include <utility>

namespace boato::gateway::amqp {

void Ranking::report(const void* member, const Standing& standing, const std::function<void()>& wake) {
  const auto [at, is_new] = members_.try_emplace(member);
  if (!is_new && at->second.standing == standing) return;
  if (!is_new) forget(at->second.standing);
  at->second = {standing, wake};
  bounds_.insert({standing.lowest, standing.highest});
  if (standing.ready) ready_.insert(*standing.ready);
  update();
}

void Ranking::leave(const void* member) {
  if (const auto entry = members_.extract(member)) forget(entry.mapped().standing);
  update();
}

void Ranking::forget(const Standing& standing) {
  for (const Priority bound : {standing.lowest, standing.highest}) bounds_.erase(bounds_.find(bound));
  if (standing.ready) ready_.erase(ready_.find(*standing.ready));
}

void Ranking::set_others(Priority lowest, Priority claim) {
  others_lowest_ = lowest;
  others_claim_ = claim;
  update();
}

std::optional<Ranking::Priority> Ranking::claim() const {
  const std::multiset<Priority>& candidates = outranks_others() ? ready_ : bounds_;
  return candidates.empty() ? std::nullopt : std::optional{*candidates.rbegin()};
}

void Ranking::update() {
  const Priority top = std::max(others_claim_, ready_.empty() ? INT64_MIN : *ready_.rbegin());
  const Priority next = top > lowest() ? top : INT64_MIN;
  if (std::exchange(floor_, next) != next)
    for (const auto& [member, entry] : members_) entry.wake();
  if (std::exchange(claimed_, claim()) != claim() && outranks_others() && on_claim) on_claim();
}

}  // namespace boato::gateway::amqp
