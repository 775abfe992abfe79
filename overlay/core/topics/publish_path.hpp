// SPDX-License-Identifier: Apache-2.0
// Signs and sends this peer's own batches, and answers a publisher's questions about a topic.
#pragma once

#include "overlay/core/topics/topic_manager.hpp"
#include "overlay/wire/batch.hpp"
#include "overlay/wire/batch_chain.hpp"
#include "overlay/wire/cause_namer.hpp"

#include <string_view>
#include <vector>

namespace boato {

class PublishPath {
 public:
  PublishPath(PeerContext& peer, TopicTable& topics, ReplicaStorage& storage, DeliveryPipeline& delivery,
              TopicManager& manager)
      : peer_{peer},
        topics_{topics},
        storage_{storage},
        delivery_{delivery},
        manager_{manager},
        namer_{peer.slabs} {}

  // False: the topic has no place for this peer's stream. The topic is then destroyed.
  bool publish(Time now, TopicState& topic, wire::BatchBuilder& batch, Seq first);
  // The same for an own batch that is already complete.
  bool send(Time now, TopicState& topic, const EventRef& bytes, bool deliver_locally = true);

  // PeerCore documents these functions.
  [[nodiscard]] bool preview(TopicTag tag, Bytes events, Seq first);
  [[nodiscard]] bool has_room(TopicTag tag, bool for_little) const;
  [[nodiscard]] bool divides(TopicTag tag) const;
  [[nodiscard]] std::uint64_t unacknowledged_events(TopicTag tag) const;
  [[nodiscard]] bool should_stay(Time now) const;
  [[nodiscard]] std::size_t count_recipients(TopicTag tag, std::string_view where,
                                             const wire::EventView& event);
  [[nodiscard]] std::vector<PeerId> pick_recipients(TopicTag tag, Pick how, std::string_view where,
                                                    const wire::EventView& event);

  // Adds the causes or the predecessor, and the link to the previous batch, and signs, in an unsigned topic
  // too.
  [[nodiscard]] EventRef sign(Time now, TopicState& topic, wire::BatchBuilder& batch, Seq first,
                              std::optional<wire::Cause> predecessor = {});
  // Signs an own batch that was published without a signature. A signed one stays as it is.
  [[nodiscard]] EventRef with_signature(const TopicState& topic, const EventRef& own);

 private:
  // Completes the batch as the topic's contract says, with or without a signature.
  [[nodiscard]] EventRef finish(Time now, TopicState& topic, wire::BatchBuilder& batch, Seq first);
  // Also counts the batch's events as published.
  void name_causes(Time now, TopicState& topic, wire::BatchBuilder& batch,
                   std::optional<wire::Cause> predecessor);
  [[nodiscard]] wire::BatchBuilder::Stamp stamp_of(const TopicState& topic, Seq first, bool divisible) const;

  PeerContext& peer_;
  TopicTable& topics_;
  ReplicaStorage& storage_;
  DeliveryPipeline& delivery_;
  TopicManager& manager_;
  wire::CauseNamer namer_;
  SlabRest linked_{peer_.slabs, wire::chained_bytes_max};
};

}  // namespace boato
