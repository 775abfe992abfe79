// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "overlay/multicast/base/context.hpp"
#include "overlay/multicast/tree/cast_ledger.hpp"
#include "overlay/wire/event_messages.hpp"

#include <cstdint>
#include <utility>

namespace boato {

// The duty to forward a batch to the whole ring. `hops` counts the links that the batch has crossed.
[[nodiscard]] inline Duty make_duty(const MulticastContext& context, EventRef batch, std::uint8_t hops = 0) {
  Duty duty;
  duty.topic = context.tag;
  duty.batch = std::move(batch);
  duty.hops = hops;
  return duty;
}

// The members that the duty's interval refers to.
[[nodiscard]] inline std::span<const RingMember> ring_of(const MulticastContext& context, const Duty& duty) {
  return (duty.flags & wire::cast_in_site) != 0 ? context.receivers_at(duty.site) : context.receivers();
}

// The duty to send a batch to the member at this place only.
[[nodiscard]] inline Duty make_duty_for(const MulticastContext& context, EventRef batch,
                                        std::uint64_t place) {
  Duty duty = make_duty(context, std::move(batch));
  duty.interval = {place, place + 1};
  return duty;
}

}  // namespace boato
