// SPDX-License-Identifier: Apache-2.0
// One simulated process: an Engine on virtual time, and the programs that use its API. It owns the ports, the
// engine and the programs. The engine gets a turn only after input, after a wake-up, or at its deadline.
// Nothing ticks, so work that the engine forgets to ask for stays undone.
#pragma once

#include "node/engine/engine.hpp"
#include "tools/sim/process/program.hpp"
#include "tools/sim/process/sim_ports.hpp"

namespace boato::sim {

// Passes the core's notes to the world's monitors and checkers.
class SimObserver : public EngineObserver {
 public:
  SimObserver(const EffectTargets& targets, const SimPeer& peer) : sink_{targets, peer} {}
  void on_note(const Note& note) override { sink_.on_note(note); }

 private:
  EffectSink sink_;
};

class SimEngine final : public WholePeer {
 public:
  struct Setup {
    std::function<ProgramList(PeerCommon&)> launch{};  // It may be empty.
    queue::Config queues{};
    std::unique_ptr<SimObserver> observer{};  // null: a plain one
  };

  SimEngine(const EffectTargets& targets, const SimPeer& peer, Rng rng, Setup setup);
  ~SimEngine() override;
  SimEngine(const SimEngine&) = delete;
  SimEngine& operator=(const SimEngine&) = delete;

  [[nodiscard]] PeerCore& core() override { return engine_.core(); }
  void start() override;
  void step() override;
  [[nodiscard]] Time next_deadline() const override;
  void begin_close(Duration within) override { engine_.begin_close(within); }
  [[nodiscard]] bool has_closed() const override { return engine_.has_closed(); }
  void on_end() override;

  [[nodiscard]] PeerCommon& common() const { return *common_; }

 private:
  Setup setup_;
  const std::shared_ptr<SimWaker> waker_ = std::make_shared<SimWaker>();
  const std::shared_ptr<SimDeliverer> deliverer_ = std::make_shared<SimDeliverer>();
  const std::shared_ptr<PeerCommon> common_;
  SimLinks links_;
  SimStore store_;
  Engine engine_;
  ProgramList programs_;
};

// The peer must run a SimEngine.
[[nodiscard]] inline PeerCommon& api_of(const SimPeer& peer) {
  return dynamic_cast<const SimEngine&>(*peer.whole()).common();
}

}  // namespace boato::sim
