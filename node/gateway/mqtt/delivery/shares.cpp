// SPDX-License-Identifier: Apache-2.0
#include "node/gateway/mqtt/delivery/shares.hpp"

#include "node/gateway/mqtt/delivery/subscriber.hpp"
#include "node/gateway/mqtt/events/events.hpp"

#include <algorithm>

namespace boato::gateway::mqtt {
namespace {

constexpr std::uint32_t leases_max = 256;  // of one group at one gateway

}  // namespace

void Shares::join(const Route& route, Done done) {
  std::shared_ptr<Group>& group = groups_[route.filter.text];
  if (!group) {
    group = std::make_shared<Group>();
    group->filter = route.filter.text;
  }
  if (std::ranges::count(group->members, &route) == 0) group->members.push_back(&route);
  if (is_open(*group)) return done({});
  group->joining.push_back(std::move(done));
  open(group);
}

void Shares::leave(const Route& route) {
  const auto at = groups_.find(route.filter.text);
  if (at == groups_.end()) return;
  std::erase(at->second->members, &route);
  if (at->second->members.empty()) groups_.erase(at);
}

bool Shares::is_open(const Group& group) const {
  return group.queue && queues_.is_current(group.filter, group.queue->name());
}

void Shares::on_second() {
  for (const auto& [filter, group] : groups_) {
    if (!is_open(*group)) open(group);
    if (std::exchange(group->progressed, group->waiting.empty()) || group->waiting.empty()) continue;
    group->stalled = true;
    group->consumer = {};
    for (const auto& [message, lease] : std::exchange(group->waiting, {})) lease->release();
  }
}

void Shares::open(const std::shared_ptr<Group>& group) {
  if (std::exchange(group->opening, true)) return;
  queues_.open(group->filter, [this, weak = std::weak_ptr{group}](const Result<Queue>& queue) {
    const auto opening = weak.lock();
    if (opening && queue) consume(weak, *queue);
    if (opening && !queue) on_opened(*opening, queue.error());
  });
}

void Shares::consume(const std::weak_ptr<Group>& weak, const Queue& queue) {
  const auto hand_over = context_.loop.here([weak](const std::shared_ptr<Lease>& lease) {
    if (const auto group = weak.lock()) on_lease(*group, lease);
  });
  context_.loop.defer([weak, queue, hand_over] {
    const auto group = weak.lock();
    if (!group) return;
    auto consumer = Queue{queue}.notify(
        [hand_over](Lease lease) { hand_over(std::make_shared<Lease>(std::move(lease))); }, leases_max);
    group->queue.reset();
    if (!consumer) return on_opened(*group, consumer.error());
    group->consumer = std::move(*consumer);
    group->queue = queue;
    group->stalled = false;
    on_opened(*group, {});
  });
}

void Shares::on_opened(Group& group, const Result<void>& outcome) {
  group.opening = false;
  for (const Done& done : std::exchange(group.joining, {})) done(outcome);
}

// The queue's predicate takes more names than the filter does.
void Shares::on_lease(Group& group, const std::shared_ptr<Lease>& lease) {
  MessagePtr message = is_gateway_topic(lease->event().topic()) ? message_of(lease->event()) : nullptr;
  if (!message || !matches(plain_filter(group.filter), message->name)) return lease->ack(Lease::Done{});
  if (group.stalled) return lease->release();
  group.waiting.emplace_back(std::move(message), lease);
  distribute(group);
}

void Shares::distribute(const std::string& filter) {
  const auto at = groups_.find(filter);
  if (at == groups_.end()) return;
  Group& group = *at->second;
  if (group.queue && !group.opening && std::exchange(group.stalled, false)) {
    group.opening = true;
    consume(at->second, *group.queue);
  }
  distribute(group);
}

void Shares::distribute(Group& group) {
  for (std::size_t declined = 0; !group.waiting.empty() && declined < group.members.size();) {
    const Route& route = *group.members[group.turn++ % group.members.size()];
    const auto& [message, lease] = group.waiting.front();
    const bool taken = route.subscriber->offer_leased(message, route, lease);
    if (taken) group.waiting.pop_front();
    group.progressed = group.progressed || taken;
    declined = taken ? 0 : declined + 1;
  }
}

}  // namespace boato::gateway::mqtt
