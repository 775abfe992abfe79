// SPDX-License-Identifier: Apache-2.0
// Releases this peer's streams in implicit topics that it no longer publishes to, and resumes them later.
//
// A resumed stream continues after its last number, so no event id is used twice. When a topic has ended,
// its number is folded into a fixed table of maxima by tag. A later stream may then start above 1.
#pragma once

#include "overlay/core/topic_manager.hpp"

#include <cstdint>
#include <map>
#include <span>
#include <vector>

namespace boato {

class IdleStreams {
 public:
  IdleStreams(PeerContext& peer, TopicTable& topics, ReplicaManager& replicas, RosterDriver& rosters,
              TopicManager& manager)
      : peer_{peer}, topics_{topics}, replicas_{replicas}, rosters_{rosters}, manager_{manager} {}

  // PeerCore::release_idle documents this function.
  [[nodiscard]] std::vector<TopicTag> release(Time now, std::span<const TopicTag> unused);
  // Call this after the topic was opened for publishing.
  void resume(Time now, TopicTag tag);
  // Folds the numbers of the topics that have ended.
  void fold_ended();

 private:
  struct Released {
    Seq last;
    Time at{};
  };

  [[nodiscard]] wire::Resumption take_resumption(Time now, const TopicState& topic);

  PeerContext& peer_;
  TopicTable& topics_;
  ReplicaManager& replicas_;
  RosterDriver& rosters_;
  TopicManager& manager_;
  std::map<TopicTag, Released> released_;
  std::vector<Seq> ended_;  // empty until a topic ends
};

}  // namespace boato
