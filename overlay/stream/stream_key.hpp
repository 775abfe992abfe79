// SPDX-License-Identifier: Apache-2.0
// Names of streams and of runs of their numbers inside one peer.
#pragma once

#include "overlay/base/seq_range.hpp"
#include "overlay/base/stream_index.hpp"
#include "overlay/base/strong.hpp"

#include <compare>
#include <cstdint>

namespace boato {

// One topic of this peer: small and dense, given by whoever owns the topics. Never on the wire.
using TopicSlot = Strong<struct TopicSlotTag, std::uint32_t>;

struct StreamKey {
  PeerId publisher;
  Incarnation incarnation;
  auto operator<=>(const StreamKey&) const = default;
};

}  // namespace boato
