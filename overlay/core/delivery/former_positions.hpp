// SPDX-License-Identifier: Apache-2.0
// Remembers how far this peer has delivered the streams of topics whose record has gone.
//
// The record of a topic without replicas can return: a leaf's new parent learns of it late, or a declaration
// beats its tombstone. A pattern then opens the topic from its first event, and would get the events again.
#pragma once

#include "overlay/base/strong.hpp"

#include <deque>
#include <map>
#include <utility>
#include <vector>

namespace boato {

class Effects;
class TopicState;

class FormerPositions {
 public:
  // Call it before the topic is destroyed.
  void note(const TopicState& topic);
  // Call it for a topic that has just been opened.
  void resume(Time now, TopicState& topic, Effects& fx);
  // True: the topic had positions that resume() has not applied, so its events may come again.
  bool forget(TopicTag topic);

 private:
  using Frontiers = std::vector<std::pair<StreamTag, Seq>>;

  std::map<TopicTag, Frontiers> topics_;
  std::deque<TopicTag> by_age_;
  std::size_t streams_ = 0;  // in all topics
};

}  // namespace boato
