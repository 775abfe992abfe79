// SPDX-License-Identifier: Apache-2.0
#include "tools/sim/queues/queue_feed.hpp"

namespace boato::sim {
namespace {

constexpr Duration feed_every = std::chrono::milliseconds{500};
constexpr std::uint64_t feed_origin = 77;

}  // namespace

void QueueFeed::run(Time world_time, queue::Keeper& keeper) {
  queue::Intake& intake = keeper.intake();
  const auto newest = static_cast<std::uint64_t>(world_time.time_since_epoch() / feed_every);
  if (seen_ == 0 || intake.added() != added_) {  // it is a new keeper
    seen_ = newest;
    last_fed_ = 0;
    waiting_.clear();
  }
  for (; waiting_.size() > intake.added() - intake.done(); waiting_.pop_front())
    oracle_.on_receipt(queue_, waiting_.front(), 0);
  while (seen_ < newest) {
    const std::uint64_t seq = ++seen_;
    if (seq % 4 == 0) continue;  // the predicate rejects the event
    if (rng_.chance(0.05)) {
      last_fed_ = 0;
      continue;
    }
    const queue::Buffer event = event_for(waiting_.emplace_back(QueueOracle::fed_id(queue_, seq)), seq);
    const std::uint64_t before = std::exchange(last_fed_, seq);
    intake.add({.message = {event}, .origin = {feed_origin, before > 0 ? before + 1 : seq, seq, seq}}, false);
    keeper.wake();
  }
  added_ = intake.added();
}

}  // namespace boato::sim
