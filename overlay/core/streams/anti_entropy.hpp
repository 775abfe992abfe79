// SPDX-License-Identifier: Apache-2.0
// Compares the streams and rosters of all shared topics with one other peer at a time.
#pragma once

#include "overlay/core/streams/shared_topics.hpp"

#include <set>

namespace boato {

class AntiEntropy {
 public:
  AntiEntropy(PeerContext& peer, TopicTable& topics) : peer_{peer}, topics_{topics} {}

  // The peer that dialled a new link starts a comparison of streams.
  void on_link_up(const LinkInfo& link);
  void on(Time now, const LinkInfo& from, const wire::Reconcile& message);
  // Starts a round with a member of a random topic. Topics that changed since their last round go first.
  void on_deadline(Time now);

 private:
  void find_changed();
  [[nodiscard]] const TopicState* pick_topic();

  PeerContext& peer_;
  TopicTable& topics_;
  SharedTopics shared_{peer_.links, topics_};
  std::set<TopicTag> changed_;  // joined topics that have changed since their last round
  std::uint64_t seen_edits_ = 0;
};

}  // namespace boato
