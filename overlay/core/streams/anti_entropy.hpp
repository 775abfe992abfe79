// SPDX-License-Identifier: Apache-2.0
// Compares the streams and rosters of all shared topics with one other peer at a time.
#pragma once

#include "overlay/core/base/topic_table.hpp"

#include <span>
#include <vector>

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
  // The span is valid until the next call.
  [[nodiscard]] std::span<const CommonTopic> shared_topics(const PeerId& peer);

  PeerContext& peer_;
  TopicTable& topics_;
  std::vector<CommonTopic> shared_;
};

}  // namespace boato
