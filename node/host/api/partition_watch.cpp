// SPDX-License-Identifier: Apache-2.0
#include "node/host/api/partition_watch.hpp"

#include "node/host/topics/known_partitions.hpp"

namespace boato {

void PartitionWatch::add(PeerCommon& peer, const std::shared_ptr<PartitionFollower>& follower) {
  if (!peer.partitions) {
    peer.partitions = std::make_shared<PartitionWatch>();
    peer.host->calls().start(peer.partitions->run(peer));
  }
  PartitionWatch& watch = *peer.partitions;
  if (watch.followers_.size() >= watch.prune_at_) watch.prune();
  watch.followers_.push_back(follower);
  peer.host->calls().start(catch_up(peer, follower));
}

void PartitionWatch::prune() {
  std::erase_if(followers_, [](const auto& follower) { return follower.expired(); });
  prune_at_ = 2 * followers_.size() + 16;
}

Async<> PartitionWatch::run(PeerCommon& peer) {
  constexpr Duration pause_per_follower{100};  // many followers are checked less often
  Host& host = *peer.host;
  for (std::uint64_t seen = host.core().directory().declarations_revision();;) {
    co_await host.calls().until([&] { return host.core().directory().declarations_revision() != seen; });
    seen = host.core().directory().declarations_revision();
    prune();
    for (const auto& follower : followers_) host.calls().start(catch_up(peer, follower));
    const Time next = host.now() + pause_per_follower * std::ssize(followers_);
    if (followers_.size() > 64) co_await host.calls().sleep_until(next);
  }
}

Async<> PartitionWatch::catch_up(PeerCommon& peer, std::weak_ptr<PartitionFollower> weak) {
  constexpr Duration open_within = std::chrono::seconds{5}, retry_after = std::chrono::seconds{1};
  for (auto follower = weak.lock(); follower && !follower->busy_; follower = weak.lock()) {
    const PartitionLayout layout = known_partitions(peer.host->core(), follower->name());
    if (layout.count == 0 || layout == follower->followed_) break;
    follower->busy_ = true;
    const auto followed = co_await follower->follow(peer, layout, open_within);
    if (followed)
      follower->followed_ = layout;
    else
      co_await peer.host->calls().sleep_until(deadline_after(peer, retry_after));
    follower->busy_ = false;
    follower.reset();
  }
}

}  // namespace boato
