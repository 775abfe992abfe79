// SPDX-License-Identifier: Apache-2.0
#include "node/gateway/common/running_gateways.hpp"

#include <algorithm>
#include <utility>

namespace boato::gateway {

bool RunningGateways::is_listed(const PeerId& gateway) const {
  return std::ranges::count(listed_, gateway, &Member::id) > 0;
}

void RunningGateways::on_roster(std::vector<Member> members) {
  for (const Member& former : std::exchange(listed_, std::move(members)))
    unlisted_[former.id] = {.has_left = true};
  for (const Member& member : listed_) unlisted_.erase(member.id);
}

void RunningGateways::on_write(const PeerId& writer) {
  if (is_listed(writer)) return;
  if (Unlisted& entry = unlisted_[writer]; !entry.has_left) entry.seconds = 0;
}

void RunningGateways::on_second() {
  constexpr int listed_within_seconds = 5;
  for (auto& entry : unlisted_) ++entry.second.seconds;
  std::erase_if(unlisted_, [](const auto& entry) { return entry.second.seconds > listed_within_seconds; });
}

bool RunningGateways::contains(const PeerId& gateway) const {
  const auto entry = unlisted_.find(gateway);
  return entry == unlisted_.end() ? is_listed(gateway) : !entry->second.has_left;
}

std::vector<PeerId> RunningGateways::all() const {
  std::vector<PeerId> gateways;
  gateways.reserve(listed_.size() + unlisted_.size());
  for (const Member& member : listed_) gateways.push_back(member.id);
  for (const auto& [gateway, entry] : unlisted_)
    if (!entry.has_left) gateways.push_back(gateway);
  return gateways;
}

}  // namespace boato::gateway
