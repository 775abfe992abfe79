// SPDX-License-Identifier: Apache-2.0
// What the classes of this folder share. It is made for one call.
#pragma once

#include "overlay/core/base/peer_context.hpp"
#include "overlay/core/base/topic_state.hpp"
#include "overlay/wire/ended_message.hpp"

#include <optional>
#include <span>
#include <vector>

namespace boato {

struct EndedMessage {
  wire::EndedVerb verb{};
  std::uint64_t position = 0;
  std::vector<EndedEntry> entries{};
  std::vector<StreamTag> tags{};
};

[[nodiscard]] inline StreamKey stream_of(const EndedEntry& entry) {
  return {entry.publisher, entry.incarnation};
}

struct EndedContext {
  const Time now;
  PeerContext& peer;
  TopicState& topic;
  Replication& replication = *topic.replication;
  EndedState& state = topic.ended_state();

  // These two need a replica.
  [[nodiscard]] Holder& holder() const { return *replication.holder; }
  [[nodiscard]] const KeptStreams& kept() const { return holder().kept(); }
  // The list of such a replica lacks at most the entries of the last offer.
  [[nodiscard]] bool is_current_replica() const {
    return topic.replica() && replication.is_whole() && replication.set.has(peer.self.id);
  }
  [[nodiscard]] const PeerId& writer() const { return replication.set.voters().front(); }
  // The stream set has accounted for all entries up to here.
  [[nodiscard]] ListPosition member_position() const { return topic.multicast.mark_generation(); }
  [[nodiscard]] Duration review_interval() const { return peer.config.cache.age_max / 2; }

  // The linked candidates take turns. `dials`: also dial the one whose turn it would be.
  [[nodiscard]] std::optional<LinkId> pick(std::span<const PeerId> candidates, unsigned turn,
                                           bool dials) const;
  void send(LinkId to, const EndedMessage& message) const;
  // Empty: the message is malformed.
  [[nodiscard]] std::optional<EndedMessage> parse(const wire::Ended& message) const;
  void read(EndedQuery query, LinkId requester = {}) const;
};

}  // namespace boato
