// SPDX-License-Identifier: Apache-2.0
// Keeps the events of a causal topic that the replicas may lack, and supplies them.
//
// A peer's own events name the events that it has received. If their publisher vanishes before a quorum has
// them, and the caches drop them, every subscriber would wait for that publisher. This class owns a copy of
// each received batch until its publisher has had time to store it. It sends the copies that have left the
// cache to the linked replicas. All copies together stay within a fixed size, and the oldest go first.
#pragma once

#include "overlay/core/base/peer_context.hpp"
#include "overlay/core/base/topic_table.hpp"

#include <deque>
#include <map>

namespace boato {

struct Arrived;

class CauseKeeper {
 public:
  CauseKeeper(PeerContext& peer, TopicTable& topics) : peer_{peer}, topics_{topics} {}

  void on_batch(Time now, const TopicState& topic, const Arrived& arrived);
  // Call it every second.
  void sweep(Time now);

 private:
  struct Batch {
    EventRef bytes;
    Digest log;  // the hash of the topic's genesis when the batch arrived
    Time arrived_at{};
    Time supply_at{};
    bool has_left_cache = false;  // It is verified, and has memory of its own.
  };
  struct Kept {
    std::deque<Batch> batches;
    std::vector<LinkId> replicas;  // that were linked at the last sweep
  };

  [[nodiscard]] bool is_needed(Time now, const TopicState& topic, const Batch& batch) const;
  // False: the batch is forged.
  bool take_over_from_cache(const TopicState& topic, Batch& batch);
  void supply(Time now, const TopicState& topic, Kept& kept);
  void drop_oldest();

  PeerContext& peer_;
  TopicTable& topics_;
  std::map<TopicTag, Kept> kept_;
  std::size_t bytes_ = 0;
};

}  // namespace boato
