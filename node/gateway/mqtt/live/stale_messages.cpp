// SPDX-License-Identifier: Apache-2.0
#include "node/gateway/mqtt/live/stale_messages.hpp"

#include "node/gateway/mqtt/events/events.hpp"
#include "node/gateway/mqtt/kept/epochs.hpp"

namespace boato::gateway::mqtt {

void StaleMessages::on_kept(std::uint64_t number, const Message& message) {
  constexpr std::size_t remembered_max = 65536;
  if (fences_.size() + wills_.size() >= remembered_max) on_restart();
  if (message.name == fence_name)
    last_fence_ = fences_[message.payload.substr(0, message.payload.find(' '))] = number;
  if (message.will_of != 0 && last_fence_ != 0) wills_[message.client] = {number, message.gateway};
}

void StaleMessages::on_restart() {
  fences_.clear();
  wills_.clear();
  last_fence_ = 0;
}

bool StaleMessages::includes(const Event& event) const {
  if (last_fence_ == 0) return false;
  const std::uint64_t known = count_in(event, "mqtt.after");
  const auto* client = std::get_if<std::string_view>(event.find("mqtt.client"));
  if (known >= last_fence_ || client == nullptr) return false;
  const PeerId gateway = event.id().publisher;
  const auto fence = fences_.find(to_text(gateway));
  if (fence == fences_.end() || known >= fence->second) return false;
  if (const auto record = records_.stored(std::string{*client}); record && !record->offline_since)
    return record->owner != gateway;
  const auto will = wills_.find(*client);
  return will != wills_.end() && will->second.number > known && will->second.gateway != gateway;
}

}  // namespace boato::gateway::mqtt
