// SPDX-License-Identifier: Apache-2.0
#include "tools/sim/programs/sim_engine.hpp"

#include "node/engine/api/compactor.hpp"

namespace boato::sim {

namespace {

// An engine that keeps asking for turns gets the further ones later, so that virtual time passes.
constexpr int turns_at_once_max = 32;
constexpr Duration busy_engine_pause = std::chrono::milliseconds{1};

}  // namespace

SimEngine::SimEngine(const EffectTargets& targets, const SimPeer& peer, Rng rng, Program program)
    : common_{std::make_shared<PeerCommon>(std::make_shared<SimClock>(peer.clock()), waker_, deliverer_)},
      links_{{targets, peer}},
      store_{targets, peer},
      notes_{{targets, peer}},
      engine_{common_, {targets.cluster.options.core}, peer.self(), targets.cluster.peers.records(), rng},
      program_{std::move(program)} {
  targets.cluster.peers.keep_memory(common_->home);
  engine_.connect(links_, store_, notes_);
}

SimEngine::~SimEngine() {
  deliverer_->end();
  waker_->end();
  engine_.end();
  clients_.clear();
}

void SimEngine::start() {
  start_compactor(*common_);
  clients_ = program_(*common_);
  for (const auto& client : clients_) engine_.calls().start(client->run());
}

void SimEngine::step() {
  int turns = 0;
  do {
    engine_.read_clock();
    waker_->run_tasks();
    engine_.turn();
    deliverer_->run();
  } while (waker_->is_woken() && ++turns < turns_at_once_max);
}

Time SimEngine::next_deadline() const {
  if (engine_.has_closed()) return never;
  return waker_->is_woken() ? engine_.now() + busy_engine_pause : engine_.next_deadline();
}

}  // namespace boato::sim
