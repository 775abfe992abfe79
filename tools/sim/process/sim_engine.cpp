// SPDX-License-Identifier: Apache-2.0
#include "tools/sim/process/sim_engine.hpp"

#include "node/engine/api/compactor.hpp"
#include "overlay/wire/records.hpp"

namespace boato::sim {

namespace {

// An engine that keeps asking for turns gets the further ones later, so that virtual time passes.
constexpr int turns_at_once_max = 32;
constexpr Duration busy_engine_pause = std::chrono::milliseconds{1};

}  // namespace

SimEngine::SimEngine(const EffectTargets& targets, const SimPeer& peer, Rng rng, Setup setup)
    : setup_{std::move(setup)},
      common_{std::make_shared<PeerCommon>(std::make_shared<SimClock>(peer.clock()), waker_, deliverer_)},
      links_{{targets, peer}},
      store_{targets, peer},
      engine_{common_,
              {.core = targets.cluster.options.core, .queues = setup_.queues},
              peer.self(),
              targets.cluster.peers.records(),
              rng} {
  const CoreConfig& config = targets.cluster.options.core;
  if ((peer.self().flags & wire::flag_outbox) != 0)
    common_->disk_outbox.enable(config.outbox_bytes_max, config.outbox_drops_oldest);
  if (!setup_.observer) setup_.observer = std::make_unique<SimObserver>(targets, peer);
  targets.cluster.peers.keep_memory(common_->home);
  engine_.connect(links_, store_, *setup_.observer);
}

SimEngine::~SimEngine() {
  deliverer_->end();
  waker_->end();
  engine_.end();
  programs_.clear();
}

void SimEngine::start() {
  start_compactor(*common_);
  if (setup_.launch) programs_ = setup_.launch(*common_);
  for (const auto& program : programs_) engine_.calls().start(program->run());
}

void SimEngine::on_end() {
  for (const auto& program : programs_) program->on_end();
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
