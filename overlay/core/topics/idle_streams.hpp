// SPDX-License-Identifier: Apache-2.0
// Releases this peer's streams in implicit topics that it no longer publishes to, and resumes them later.
#pragma once

#include "overlay/core/topics/topic_manager.hpp"

#include <span>
#include <vector>

namespace boato {

class IdleStreams {
 public:
  IdleStreams(PeerContext& peer, TopicTable& topics, RosterDriver& rosters, TopicManager& manager)
      : peer_{peer}, topics_{topics}, rosters_{rosters}, manager_{manager} {}

  // PeerCore::release_idle documents this function.
  [[nodiscard]] std::vector<TopicTag> release(Time now, std::span<const TopicTag> unused);
  // Call this after the topic was opened for publishing.
  void resume(Time now, TopicTag tag);

 private:
  PeerContext& peer_;
  TopicTable& topics_;
  RosterDriver& rosters_;
  TopicManager& manager_;
};

}  // namespace boato
