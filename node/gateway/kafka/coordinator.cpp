// SPDX-License-Identifier: Apache-2.0
#include "node/gateway/kafka/coordinator.hpp"

#include "node/gateway/kafka/brokers.hpp"

namespace boato::gateway::kafka {
namespace {

constexpr auto coordinator_tick = std::chrono::milliseconds{250};

}  // namespace

Coordinator::Coordinator(Context& context, Table& table, GroupStore& store)
    : context_{context},
      table_{table},
      store_{store},
      memory_max_{context.settings.number("gateway.memory_max") / 4},
      ticks_{context.loop.every(coordinator_tick, [this] { tick(); })} {}

bool Coordinator::coordinates(std::string_view group) const {
  const Brokers brokers{table_.gateways(), context_.peer.id(), false, {}};
  return brokers.coordinator(group).id == brokers.own_id();
}

bool Coordinator::reserve(std::size_t bytes) {
  if (memory_ + bytes > memory_max_) return false;
  memory_ += bytes;
  return true;
}

const ConsumerGroup* Coordinator::find(std::string_view name) const {
  const auto held = groups_.find(name);
  return held == groups_.end() ? nullptr : &held->second;
}

bool Coordinator::is_outdated(const std::string& name) const {
  return !store_.is_writing(name) && store_.is_fenced(name);
}

void Coordinator::with_group(std::string_view name, Use use) {
  if (!coordinates(name)) return use(Code::not_coordinator);
  if (const auto held = groups_.find(name); held != groups_.end()) {
    if (!is_outdated(held->first)) return run(held, use);
    unload(held);
  }
  table_.refresh([this, group = std::string{name}, use = std::move(use)](const Result<void>& refreshed) {
    if (!refreshed) return use(Code::coordinator_not_available);
    const auto [held, fresh] = groups_.try_emplace(group);
    if (fresh) {
      store_.acquire(group);
      held->second.restore(store_.members(group), store_.generation(group), now_);
      // An empty write fences the former coordinator, which would otherwise expire the members.
      if (!held->second.unused()) store_.commit(group, -1, {}, [](Code, std::int32_t) {});
    }
    run(held, use);
  });
}

void Coordinator::run(Groups::iterator held, const Use& use) {
  use(&held->second);
  settle(held->first, held->second);
}

void Coordinator::send_answers() {
  for (HeldAnswer& answer : std::exchange(answers_, {})) answer.call->answer(std::move(answer.response));
}

// If the members cannot be stored, the next coordinator finds older ones, and the group rebalances.
void Coordinator::settle(const std::string& name, ConsumerGroup& group) {
  if (group.take_change()) {
    const auto saved = [answers = std::exchange(answers_, {})](Code code, std::int32_t) {
      for (const HeldAnswer& answer : answers)
        answer.call->answer(code == Code::not_coordinator ? answer.if_fenced : answer.response);
    };
    store_.save_members(name, group.generation(), group.encode(), saved);
  }
  send_answers();
  if (!group.take_generation_request()) return;
  store_.next_generation(name, [this, &name, &group](Code code, std::int32_t generation) {
    if (code != Code::none) group.dissolve(code);
    group.begin_generation(generation, now_);
    settle(name, group);
  });
}

// The members that wait are told to find their coordinator again. The stored members stay as they are.
Coordinator::Groups::iterator Coordinator::unload(Groups::iterator held) {
  held->second.dissolve(Code::not_coordinator);
  send_answers();
  store_.release(held->first);
  return groups_.erase(held);
}

void Coordinator::tick() {
  now_ += coordinator_tick;
  memory_ = 0;
  if (groups_.empty()) return;
  const Brokers brokers{table_.gateways(), context_.peer.id(), false, {}};
  for (auto held = groups_.begin(); held != groups_.end();) {
    auto& [name, group] = *held;
    if (!store_.is_writing(name) && ((group.unused() && !group.expects_members()) || store_.is_fenced(name) ||
                                     brokers.coordinator(name).id != brokers.own_id())) {
      held = unload(held);
      continue;
    }
    group.expire(now_);
    settle(name, group);
    memory_ += name.size() + group.memory();
    ++held;
  }
}

}  // namespace boato::gateway::kafka
