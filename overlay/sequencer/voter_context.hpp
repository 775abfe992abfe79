// SPDX-License-Identifier: Apache-2.0
// What all parts of one OrderVoter read, and none of them changes.
#pragma once

#include "overlay/effects/effects.hpp"
#include "overlay/effects/link_table.hpp"
#include "overlay/effects/self.hpp"
#include "overlay/sequencer/config.hpp"
#include "overlay/sequencer/entry.hpp"

#include <cstddef>
#include <cstdint>

namespace boato::sequencer {

// The index by which epochs, tokens and configurations name a voter (Seat::place).
using Slot = std::size_t;
inline constexpr Slot no_slot = places_max;

// No honest voter counts this far, so a higher value is malformed and arithmetic cannot overflow.
inline constexpr std::uint64_t counter_max = std::uint64_t{1} << 62;

[[nodiscard]] inline bool is_plausible(const OrderEpoch& epoch) {
  return epoch.round <= counter_max && epoch.voter < places_max;
}

struct VoterContext {
  const SequencerConfig config;
  const Self& self;
  const LinkTable& links;
  const TopicTag topic;
  std::uint32_t genesis = 0;   // Identifies the topic's creation record (wire::WithGenesis).
  bool may_create_log = true;  // False: the topic may have had a log on disk, which this voter has lost.

  // `to` is one link or a span of links.
  template <class To, class Message>
  void send(const To& to, const Message& message, Effects& fx, Flow flow = Flow::control) const {
    fx.send(to, flow, wire::WithGenesis<Message>{message, genesis});
  }
  void refuse_malformed(const LinkInfo& from, Effects& fx) const {
    fx.refuse(DropReason::malformed, from.id, from.peer, topic);
  }
};

}  // namespace boato::sequencer
