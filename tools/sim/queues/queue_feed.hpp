// SPDX-License-Identifier: Apache-2.0
// Stands in for the binding of one keeper. All keepers of a queue see the same stream from when they start.
#pragma once

#include "overlay/queue/keeper.hpp"
#include "tools/sim/queues/queue_oracle.hpp"

namespace boato::sim {

class QueueFeed {
 public:
  QueueFeed(QueueOracle& oracle, std::size_t queue, Rng rng) : oracle_{oracle}, queue_{queue}, rng_{rng} {}

  // The stream has reached this time of the world.
  void run(Time world_time, queue::Keeper& keeper);

 private:
  QueueOracle& oracle_;
  const std::size_t queue_;
  Rng rng_;
  std::uint64_t seen_ = 0;      // the last number of the stream that this keeper has passed
  std::uint64_t last_fed_ = 0;  // 0: there was a gap since
  std::uint64_t added_ = 0;
  std::deque<MessageId> waiting_;
};

}  // namespace boato::sim
