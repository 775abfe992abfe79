// SPDX-License-Identifier: Apache-2.0
#include "tools/sim/process/sim_ports.hpp"

#include "node/engine/delivery/subscription_state.hpp"

namespace boato::sim {

bool SimWaker::post(Task task) {
  if (has_ended_) return false;
  tasks_.push_back(std::move(task));
  wake();
  return true;
}

std::shared_ptr<ReadyFlag> SimWaker::make_flag() { return std::make_shared<SimFlag>(); }

void SimWaker::run_tasks() {
  is_woken_ = false;
  for (const Task& task : std::exchange(tasks_, {})) task();
}

void SimWaker::end() {
  has_ended_ = true;
  tasks_.clear();
}

void SimDeliverer::schedule(std::span<const std::shared_ptr<SubscriptionState>> subscriptions) {
  for (const auto& subscription : subscriptions)
    post([this, subscription] {
      if (subscription->run()) schedule({&subscription, 1});
    });
}

void SimDeliverer::run() {
  while (!tasks_.empty()) {
    const Task task = std::move(tasks_.front());
    tasks_.pop_front();
    task();
  }
}

void SimDeliverer::end() {
  has_ended_ = true;
  tasks_.clear();
}

bool SimStore::lacks_room() const {
  const Disk* disk = cluster_.disks.find(peer_.index());
  return disk != nullptr && disk->full();
}

bool SimStore::has_tried_to_store(std::uint64_t revision) const {
  return !peer_.self().has_folder || cluster_.folders.of(peer_.index()).stored.revision >= revision;
}

}  // namespace boato::sim
