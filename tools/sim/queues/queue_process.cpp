// SPDX-License-Identifier: Apache-2.0
#include "tools/sim/queues/queue_process.hpp"

namespace boato::sim {
namespace {

constexpr Duration process_tick = std::chrono::milliseconds{250};

}  // namespace

QueueProcess::QueueProcess(QueueStage& stage, PeerCommon& peer, Rng rng, std::function<void()> ending)
    : Program{peer}, stage_{stage}, ending_{std::move(ending)} {
  for (std::size_t queue = 0; queue < stage.plan.queues.size(); ++queue) {
    users_.emplace_back(stage, peer, queue, rng.fork("user"));
    if (stage.plan.queues[queue].fed) feeds_.try_emplace(queue, stage, peer, queue, rng.fork("feed"));
  }
}

Async<> QueueProcess::run() {
  for (QueueUser& user : users_) peer_.engine->calls().start(user.run());
  for (auto& [queue, feed] : feeds_) peer_.engine->calls().start(feed.run());
  for (;;) {
    co_await sleep(stage_.is_resting ? 20 * process_tick : process_tick);
    std::erase_if(commands_, [this](const Command& command) { return command(peer_.engine->now()); });
  }
}

}  // namespace boato::sim
