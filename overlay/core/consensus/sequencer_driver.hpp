// SPDX-License-Identifier: Apache-2.0
// Runs this peer's voters at the end of a loop iteration, and announces committed runs on the order channel.
#pragma once

#include "overlay/base/slab_rest.hpp"
#include "overlay/core/topics/publish_path.hpp"

#include <span>
#include <vector>

namespace boato {

struct OrderedRun;

class SequencerDriver {
 public:
  SequencerDriver(PeerContext& peer, TopicTable& topics, ReplicaStorage& storage, OrderChannels& channels,
                  DeliveryPipeline& delivery, PublishPath& publisher)
      : peer_{peer},
        topics_{topics},
        storage_{storage},
        channels_{channels},
        delivery_{delivery},
        publisher_{publisher},
        slab_{peer.slabs, 4096} {}

  [[nodiscard]] bool has_work() const { return storage_.memory_pending() || topics_.sequencers_due(); }
  // Stores, orders and announces everything that the loop iteration has brought.
  void run(Time now);
  // Collects the voters' signatures for a committed reconfiguration. This starts at once, because a voter
  // that crashes can no longer sign.
  void store_records(TopicState& topic);
  void certify_configuration(Time now, TopicState& topic);

 private:
  void step(Time now, TopicState& topic);
  void fetch_payload(Time now, TopicState& topic, const StreamKey& stream, Seq upto);
  void flush_voter(Time now, TopicState& topic);
  void announce(Time now, TopicState& topic, std::span<const OrderedRun> runs);

  PeerContext& peer_;
  TopicTable& topics_;
  ReplicaStorage& storage_;
  OrderChannels& channels_;
  DeliveryPipeline& delivery_;
  PublishPath& publisher_;
  SlabRest slab_;  // holds the announcements
  std::vector<TopicTag> running_;
};

}  // namespace boato
