// SPDX-License-Identifier: Apache-2.0
// A few storage nodes that run engines without programs, for scripted cases in virtual time.
#pragma once

#include "node/engine/delivery/item_source.hpp"
#include "overlay/membership/directory.hpp"
#include "tools/sim/process/sim_engine.hpp"
#include "tools/sim/world/world.hpp"

#include <gtest/gtest.h>

namespace boato::sim {

class EngineSite {
 public:
  explicit EngineSite(std::uint32_t nodes, const CoreConfig& core = {},
                      Duration age = std::chrono::seconds{20})
      : world_{{.core = core, .check_every = 64}} {
    world_.lifecycle().set_engine_factory([](const EffectTargets& targets, const SimPeer& peer, Rng rng) {
      return std::make_unique<SimEngine>(targets, peer, rng, SimEngine::Setup{});
    });
    for (std::uint32_t node = 0; node < nodes; ++node) world_.disks().add(world_.lifecycle().add_peer());
    for (std::uint32_t node = 0; node < nodes; ++node) world_.lifecycle().start(node);
    pass(age);
  }

  [[nodiscard]] PeerCommon& peer(std::uint32_t node) { return api_of(world_.peer(node)); }
  [[nodiscard]] Time now() const { return world_.now(); }
  void crash(std::uint32_t node) { world_.lifecycle().crash(node, false); }
  [[nodiscard]] PeerCore& core(std::uint32_t node) { return world_.peer(node).core(); }
  [[nodiscard]] Time clock_of(std::uint32_t node) { return world_.peer(node).now(); }
  [[nodiscard]] Lifecycle& lifecycle() { return world_.lifecycle(); }
  [[nodiscard]] const Traffic& traffic() { return world_.monitors().collector().traffic(); }
  [[nodiscard]] Transport& transport() { return world_.network().transport(); }
  [[nodiscard]] Disks& disks() { return world_.disks(); }
  [[nodiscard]] DataFolders& folders() { return world_.folders(); }
  // Starts a peer that stores no topic. A leaf has a data folder and an outbox.
  std::uint32_t add_device(bool is_leaf) {
    const std::uint32_t device = lifecycle().add_peer();
    if (is_leaf) {
      lifecycle().make_leaf(device);
      world_.disks().add_outbox(device);
    }
    lifecycle().start(device);
    pass(std::chrono::seconds{10});
    return device;
  }
  [[nodiscard]] std::uint32_t parent_of(std::uint32_t leaf) {
    return world_.peers().index_of(world_.peer(leaf).core().links().parent()->peer);
  }
  [[nodiscard]] std::vector<std::uint32_t> replicas_of(std::string_view topic) {
    std::vector<std::uint32_t> replicas;
    for (const PeerId& voter : world_.peer(0).core().directory().find(topic)->replicas.voters())
      replicas.push_back(world_.peers().index_of(voter));
    return replicas;
  }
  // These peers reach only each other until the next call. An empty list ends the partition.
  void cut_off(const std::vector<std::uint32_t>& peers) {
    Conditions& network = world_.network().conditions();
    for (const SimPeer& each : world_.peers())
      network.set_side(each.index(), std::ranges::count(peers, each.index()) > 0 ? 1 : 0);
    network.block(0, 1, !peers.empty());
    network.block(1, 0, !peers.empty());
    if (peers.empty()) world_.end_partition(no_peer);
  }
  void reset_connections() { world_.network().transport().cut_some(world_.now(), 1.0); }
  // It also gives each running peer a step, for what the test has done to it directly.
  void pass(Duration span) {
    for (const SimPeer& each : world_.peers())
      if (each.up() && !each.paused()) world_.finish_step(each.index());
    world_.run_until(world_.now() + span);
  }
  // The blocking form of a call, in virtual time.
  template <class T>
  Result<T> await(std::uint32_t node, ApiCall<T> call) {
    const auto result = std::make_shared<std::optional<Result<T>>>();
    start_call<T>(peer(node), std::move(call),
                  [result](Result<T> given) { result->emplace(std::move(given)); });
    return await([&] { return result->has_value(); }) ? std::move(**result) : Result<T>{Errc::internal};
  }
  // False: the condition has not held within ten minutes.
  bool await(const std::function<bool()>& condition) {
    for (const Time end = world_.now() + std::chrono::minutes{10}; world_.now() < end;) {
      if (condition()) return true;
      pass(std::chrono::milliseconds{10});
    }
    return false;
  }
  // Publication::wait.
  Result<Receipt> receipt(const Result<boato::Publication>& sent) {
    if (!sent) return sent.error();
    await([&] { return TopicAccess::awaited_by(*sent) == nullptr; });
    return TopicAccess::receipt(*sent);
  }
  // Subscription::poll, until it gives one event. Empty: none has come.
  std::optional<Event> next_event(std::uint32_t node, const Subscription& subscription) {
    ItemSource& source = *SubscriptionAccess::source(subscription);
    std::optional<Event> event;
    await([&] {
      const auto items = source.take_items(1);
      if (!items) std::ignore = await(node, source.commit_ahead());
      if (items && !items->empty() && std::holds_alternative<Event>(items->front()))
        event = std::get<Event>(items->front());
      return event.has_value();
    });
    return event;
  }

 private:
  World world_;
};

}  // namespace boato::sim
