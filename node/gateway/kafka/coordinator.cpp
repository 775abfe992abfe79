// SPDX-License-Identifier: Apache-2.0
#include "node/gateway/kafka/coordinator.hpp"

#include "node/gateway/kafka/brokers.hpp"

namespace boato::gateway::kafka {
namespace {

constexpr auto coordinator_tick = std::chrono::milliseconds{250};
constexpr auto coordinator_pause_max = std::chrono::seconds{2};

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

void Coordinator::with_group(std::string_view name, Use use) {
  if (!coordinates(name)) return use(Code::not_coordinator);
  if (const auto held = groups_.find(name); held != groups_.end()) return run(held->first, held->second, use);
  table_.refresh([this, group = std::string{name}, use = std::move(use)](const Result<void>& refreshed) {
    if (!refreshed) return use(Code::coordinator_not_available);
    const auto [held, fresh] = groups_.try_emplace(group);
    if (fresh)
      held->second.group.restore(store_.members(group), store_.generation(group),
                                 std::chrono::steady_clock::now());
    run(held->first, held->second, use);
  });
}

void Coordinator::run(const std::string& name, Held& held, const Use& use) {
  use(&held.group);
  settle(name, held);
}

void Coordinator::send_answers() {
  for (auto& [call, response] : std::exchange(answers_, {})) call->answer(std::move(response));
}

// If the members cannot be stored, the next coordinator finds older ones, and the group rebalances.
void Coordinator::settle(const std::string& name, Held& held) {
  ConsumerGroup& group = held.group;
  if (group.take_change()) {
    ++held.writes;
    const auto saved = [&held, answers = std::exchange(answers_, {})](Code, std::int32_t) {
      --held.writes;
      for (const auto& [call, response] : answers) call->answer(response);
    };
    store_.save_members(name, group.generation(), group.encode(), saved);
  }
  send_answers();
  if (!group.take_generation_request()) return;
  ++held.writes;
  store_.next_generation(name, [this, &name, &held](Code code, std::int32_t generation) {
    --held.writes;
    if (code != Code::none) held.group.dissolve(code);
    held.group.begin_generation(generation, std::chrono::steady_clock::now());
    settle(name, held);
  });
}

// The members that wait are told to find their coordinator again. The stored members stay as they are.
void Coordinator::unload_if(const std::function<bool(const std::string&, const Held&)>& unwanted) {
  for (auto at = groups_.begin(); at != groups_.end();) {
    const bool goes = at->second.writes == 0 && unwanted(at->first, at->second);
    if (goes) at->second.group.dissolve(Code::not_coordinator);
    at = goes ? groups_.erase(at) : std::next(at);
  }
  send_answers();
}

void Coordinator::forget(const std::string& name) {
  unload_if([&](const std::string& other, const Held&) { return other == name; });
}

// Another node may have coordinated while this one was paused, or while the two saw different brokers.
void Coordinator::tick() {
  const auto now = std::chrono::steady_clock::now();
  const bool was_paused = now - std::exchange(ticked_at_, now) > coordinator_pause_max;
  memory_ = 0;
  if (groups_.empty()) return;
  const Brokers brokers{table_.gateways(), context_.peer.id(), false, {}};
  unload_if([&](const std::string& name, const Held& held) {
    return was_paused || held.group.unused() || held.group.generation() != store_.generation(name) ||
           brokers.coordinator(name).id != brokers.own_id();
  });
  for (auto& [name, held] : groups_) {
    held.group.expire(now);
    settle(name, held);
    memory_ += name.size() + held.group.memory();
  }
}

}  // namespace boato::gateway::kafka
