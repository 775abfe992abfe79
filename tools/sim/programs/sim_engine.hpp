// SPDX-License-Identifier: Apache-2.0
// One simulated process: an Engine on virtual time, and the clients that use its API. It owns the ports, the
// engine and the clients. The engine gets a turn only after input, after a wake-up, or at its deadline.
// Nothing ticks, so work that the engine forgets to ask for stays undone.
#pragma once

#include "node/engine/engine.hpp"
#include "tools/sim/programs/client.hpp"
#include "tools/sim/programs/sim_ports.hpp"

namespace boato::sim {

class SimEngine final : public WholePeer {
 public:
  using Program = std::function<std::vector<std::unique_ptr<Client>>(PeerCommon&)>;

  SimEngine(const EffectTargets& targets, const SimPeer& peer, Rng rng, Program program);
  ~SimEngine() override;
  SimEngine(const SimEngine&) = delete;
  SimEngine& operator=(const SimEngine&) = delete;

  [[nodiscard]] PeerCore& core() override { return engine_.core(); }
  void start() override;
  void step() override;
  [[nodiscard]] Time next_deadline() const override;
  void begin_close(Duration within) override { engine_.begin_close(within); }

 private:
  struct Notes final : EngineObserver {
    explicit Notes(const EffectSink& effects) : sink{effects} {}
    void on_note(const Note& note) override { sink.on_note(note); }
    EffectSink sink;
  };

  const std::shared_ptr<SimWaker> waker_ = std::make_shared<SimWaker>();
  const std::shared_ptr<SimDeliverer> deliverer_ = std::make_shared<SimDeliverer>();
  const std::shared_ptr<PeerCommon> common_;
  SimLinks links_;
  SimStore store_;
  Notes notes_;
  Engine engine_;
  Program program_;
  std::vector<std::unique_ptr<Client>> clients_;
};

}  // namespace boato::sim
