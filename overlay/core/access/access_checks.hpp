// SPDX-License-Identifier: Apache-2.0
// Applies the access rules to what other peers send. A check that fails counts a drop.
#pragma once

#include "overlay/core/base/peer_context.hpp"
#include "overlay/wire/batch.hpp"

namespace boato {

// Whether the batch's publisher may publish each of its events in this carrier topic. It counts no drop.
[[nodiscard]] bool may_publish(Time now, const PeerContext& peer, const TopicRecord& carrier,
                               const wire::BatchView& batch);

enum class BatchRoute : std::uint8_t {
  multicast,
  // A repair or history. A replica may supply another peer's events after that peer has lost its rights,
  // because they may have been acknowledged.
  stored,
};
// A malformed batch passes, and is rejected by its receiver.
[[nodiscard]] bool admit_batch(Time now, PeerContext& peer, const LinkInfo& from, const TopicState& topic,
                               Bytes batch, BatchRoute route);

// Requests for history and cursors.
[[nodiscard]] bool admit_reader(Time now, PeerContext& peer, const LinkInfo& from, const TopicState& topic);
[[nodiscard]] bool admit_administrator(Time now, PeerContext& peer, const LinkInfo& from,
                                       const TopicState& topic);
[[nodiscard]] bool admit_replica(PeerContext& peer, const LinkInfo& from, const TopicState& topic);

}  // namespace boato
