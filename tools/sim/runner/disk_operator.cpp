// SPDX-License-Identifier: Apache-2.0
#include "tools/sim/runner/disk_operator.hpp"

#include "overlay/membership/directory.hpp"

#include <algorithm>

namespace boato::sim {

void recover_wiped_topics(World& world) {
  for (const SimTopic& topic : world.topics()) {
    if (!topic.created || topic.contract.durability != Durability::disk) continue;
    for (const SimPeer& peer : world.peers()) {
      const auto view = peer.serving() && world.disks().was_wiped(peer.index()) ? peer.core().topic(topic.tag)
                                                                                : std::nullopt;
      if (!view || !view->has_lost_its_copy || !world.cluster().replicas.has_current_record(peer, topic))
        continue;
      const auto was_wiped = [&](const PeerId& id) {
        return world.disks().was_wiped(world.peers().index_of(id));
      };
      const auto wiped = std::ranges::count_if(view->replicas, was_wiped);
      // The lost disk may have been the only replica of the former configuration. Otherwise the replicas lack
      // evidence only until their witnesses answer.
      const wire::ReplicaSet former = peer.core().directory().find(topic.tag)->former();
      const bool former_is_lost =
          2 * std::ranges::count_if(former.voters(), was_wiped) >= std::ssize(former.voters());
      const bool all_lack_evidence =
          former_is_lost && std::ranges::all_of(view->replicas, [&](const PeerId& id) {
            const SimPeer* replica = world.peers().find_machine(id);
            const auto other =
                replica && replica->serving() ? replica->core().topic(topic.tag) : std::nullopt;
            return other && other->has_lost_its_copy;
          });
      if ((2 * wiped < std::ssize(view->replicas) && !all_lack_evidence) ||
          !peer.core().recover_topic(peer.now(), view->name, peer.id()))
        continue;
      world.checkers().ghost().lost_copy(world.now(), topic.ghost_index, 1);
      // The checker misses the wipe of the last disk if no peer runs at that time.
      if (wiped == std::ssize(view->replicas)) world.checkers().ghost().refounded(topic.tag);
      world.finish_step(peer.index());
      break;
    }
  }
}

}  // namespace boato::sim
