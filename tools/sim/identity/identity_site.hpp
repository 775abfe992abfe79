// SPDX-License-Identifier: Apache-2.0
// The machines of a world about identity, and what an operator does with them. Each function lets the world
// run until it is done.
#pragma once

#include "tools/sim/identity/identity_process.hpp"
#include "tools/sim/runner/run.hpp"

#include <functional>
#include <set>

namespace boato::sim {

class IdentitySite {
 public:
  // By topic: the events that some server has.
  using Backup = std::array<std::set<EventNumber>, device_topics.size()>;

  IdentitySite(const IdentityPlan& plan, const RunOptions& options);

  [[nodiscard]] World& world() { return world_; }
  [[nodiscard]] IdentityStage& stage() { return stage_; }
  [[nodiscard]] bool is_good() { return world_.checkers().verdicts().good(); }

  // It also checks the rule `stranger`: no link joins the two overlays.
  void wait(Duration span);
  // Waits until `obstacle` returns nothing. If that takes too long, its text is a violation of the rule.
  void await(const char* rule, const std::function<std::string()>& obstacle);
  // Calls the core of a running peer for what the host does and the engine does not.
  void call(std::uint32_t peer, const std::function<void(PeerCore&, Time)>& function);

  void boot(std::uint32_t peer);
  void start_servers();
  // Creates the devices' topics, with the events of the backup if there is one.
  void create_topics(const Backup* backup);
  [[nodiscard]] Backup read_disks() const;
  // The server hands its replicas over, and leaves for good.
  void retire(std::uint32_t peer);

 private:
  // Repeats a call of the first server until it succeeds. Empty: the world has failed.
  template <class T>
  std::optional<Result<T>> insist(const char* rule, const std::function<ApiCall<T>(PeerCommon&)>& call);
  [[nodiscard]] ProgramList programs_of(PeerCommon& peer, std::uint32_t index);
  [[nodiscard]] std::optional<Result<Topic>> create(std::string_view name, const Contract& contract);
  void remove(std::string_view name);
  void load(const Topic& topic, const std::set<EventNumber>& events);

  const IdentityPlan& plan_;
  World world_;
  IdentityStage stage_{world_, IdentityOracle{world_.checkers().verdicts()}};
  std::array<TopicId, device_topics.size()> topics_{};
};

}  // namespace boato::sim
