// SPDX-License-Identifier: Apache-2.0
#include "node/engine/api/partition_watch.hpp"

#include "node/engine/topics/known_partitions.hpp"

namespace boato {

void PartitionWatch::add(PeerCommon& peer, const std::shared_ptr<PartitionFollower>& follower) {
  if (!peer.partitions) {
    peer.partitions = std::make_shared<PartitionWatch>();
    peer.engine->calls().start(peer.partitions->run(peer));
  }
  PartitionWatch& watch = *peer.partitions;
  if (watch.followers_.size() >= watch.prune_at_) watch.prune();
  watch.followers_.push_back(follower);
  peer.engine->calls().start(catch_up(peer, follower));
}

void PartitionWatch::prune() {
  std::erase_if(followers_, [](const auto& follower) { return follower.expired(); });
  prune_at_ = 2 * followers_.size() + 16;
}

Async<> PartitionWatch::run(PeerCommon& peer) {
  constexpr Duration pause_per_follower{100};  // many followers are checked less often
  Engine& engine = *peer.engine;
  for (std::uint64_t seen = engine.core().directory().declarations_revision();;) {
    co_await engine.calls().until([&] { return engine.core().directory().declarations_revision() != seen; });
    seen = engine.core().directory().declarations_revision();
    prune();
    for (const auto& follower : followers_) engine.calls().start(catch_up(peer, follower));
    const Time next = engine.now() + pause_per_follower * std::ssize(followers_);
    if (followers_.size() > 64) co_await engine.calls().sleep_until(next);
  }
}

Async<> PartitionWatch::catch_up(PeerCommon& peer, std::weak_ptr<PartitionFollower> weak) {
  constexpr Duration open_within = std::chrono::seconds{5}, retry_after = std::chrono::seconds{1};
  for (auto follower = weak.lock(); follower && !follower->busy_; follower = weak.lock()) {
    const PartitionLayout layout = known_partitions(peer.engine->core(), follower->name());
    if (layout.count == 0 || layout == follower->followed_) break;
    follower->busy_ = true;
    const auto followed = co_await follower->follow(peer, layout, open_within);
    if (followed)
      follower->followed_ = layout;
    else
      co_await peer.engine->calls().sleep_until(deadline_after(peer, retry_after));
    follower->busy_ = false;
    follower.reset();
  }
}

}  // namespace boato
