// SPDX-License-Identifier: Apache-2.0
// The streams of one simulated process in the topics of queues. As in a host, events wait for room.
#pragma once

#include "overlay/peer_core.hpp"
#include "overlay/queue/message.hpp"

#include <deque>
#include <map>

namespace boato::sim {

class QueueOutlet {
 public:
  QueueOutlet(PeerCore& core, SlabPool& slabs) : core_{core}, slabs_{slabs} {}

  // Empty while the topic is unknown.
  std::optional<TopicTag> open(Time now, const std::string& topic);
  // Empty if the topic is not open.
  std::optional<Seq> add(TopicTag tag, const wire::EventView& event);
  std::optional<Seq> add_operation(Time now, TopicTag tag, Bytes operation, std::uint64_t keep_from);
  void flush(Time now);
  void forget(TopicTag tag) { streams_.erase(tag); }
  [[nodiscard]] bool empty() const;

 private:
  struct Stream {
    Seq last;
    std::deque<wire::BatchBuilder> batches{};
    std::uint64_t events = 0;  // in the batches
  };

  PeerCore& core_;
  SlabPool& slabs_;
  std::map<TopicTag, Stream> streams_;
};

}  // namespace boato::sim
