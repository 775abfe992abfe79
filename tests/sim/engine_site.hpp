// SPDX-License-Identifier: Apache-2.0
// A few storage nodes that run engines without programs, for scripted cases in virtual time.
#pragma once

#include "tools/sim/programs/sim_engine.hpp"

#include <gtest/gtest.h>

#include <map>

namespace boato::sim {

class EngineSite {
 public:
  explicit EngineSite(std::uint32_t nodes) {
    world_.lifecycle().set_engine_factory([this](const EffectTargets& targets, const SimPeer& peer, Rng rng) {
      const auto no_clients = [this, index = peer.index()](PeerCommon& common) {
        peers_[index] = common.shared_from_this();
        return std::vector<std::unique_ptr<Client>>{};
      };
      return std::make_unique<SimEngine>(targets, peer, rng, no_clients);
    });
    for (std::uint32_t node = 0; node < nodes; ++node) world_.disks().add(world_.lifecycle().add_peer());
    for (std::uint32_t node = 0; node < nodes; ++node) world_.lifecycle().start(node);
    pass(std::chrono::seconds{20});
  }

  [[nodiscard]] PeerCommon& peer(std::uint32_t node) { return *peers_.at(node); }
  void crash(std::uint32_t node) { world_.lifecycle().crash(node, false); }
  // It also gives each peer a step, for what the test has done to it directly.
  void pass(Duration span) {
    for (const SimPeer& each : world_.peers())
      if (each.up()) world_.finish_step(each.index());
    world_.run_until(world_.now() + span);
  }
  // The blocking form of a call, in virtual time.
  template <class T>
  Result<T> await(std::uint32_t node, ApiCall<T> call) {
    const auto result = std::make_shared<std::optional<Result<T>>>();
    start_call<T>(peer(node), std::move(call),
                  [result](Result<T> given) { result->emplace(std::move(given)); });
    for (const Time end = world_.now() + std::chrono::minutes{10}; !*result && world_.now() < end;)
      pass(std::chrono::milliseconds{10});
    return *result ? std::move(**result) : Result<T>{Errc::internal};
  }

 private:
  World world_{{.check_every = 64}};
  std::map<std::uint32_t, std::shared_ptr<PeerCommon>> peers_;
};

}  // namespace boato::sim
