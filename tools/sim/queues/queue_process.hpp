// SPDX-License-Identifier: Apache-2.0
// One process as the operator sees it: its users and feeds, and the commands that it runs.
#pragma once

#include "tools/sim/queues/queue_feed.hpp"
#include "tools/sim/queues/queue_user.hpp"

namespace boato::sim {

class QueueProcess final : public Program {
 public:
  // A command that returns false is repeated at the next tick.
  using Command = std::function<bool(Time now)>;

  // `ending` is called while the core still exists.
  QueueProcess(QueueStage& stage, PeerCommon& peer, Rng rng, std::function<void()> ending);

  Async<> run() override;
  void on_end() override { ending_(); }

  // The process acts on these at its next tick.
  void command(Command command) { commands_.push_back(std::move(command)); }
  void probe(std::size_t queue, MessageId id) { users_[queue].probe(id); }

 private:
  QueueStage& stage_;
  const std::function<void()> ending_;
  std::deque<QueueUser> users_;
  std::map<std::size_t, QueueFeed> feeds_;
  std::vector<Command> commands_;
};

}  // namespace boato::sim
