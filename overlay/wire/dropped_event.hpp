// SPDX-License-Identifier: Apache-2.0
// The event that an outbox signs in place of one that it no longer has. It is empty and has expired, so the
// stream stays complete and subscribers report a gap.
#pragma once

#include "overlay/wire/batch.hpp"

namespace boato::wire {

[[nodiscard]] inline EventView dropped_event() {
  EventView event;
  event.time_us = 1;
  event.expiry_us = 2;
  return event;
}

[[nodiscard]] inline bool is_dropped(const EventView& event) {
  return event.time_us == dropped_event().time_us && event.expiry_us == dropped_event().expiry_us &&
         event.payload.empty();
}

}  // namespace boato::wire
