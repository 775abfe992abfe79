// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "overlay/effects/effects.hpp"
#include "overlay/stream/stream_key.hpp"
#include "overlay/wire/batch.hpp"

namespace boato::sim {

// The events that one Delivery passes to the application.
struct DeliveredEvents {
  StreamKey stream;
  SeqRange range;
};

[[nodiscard]] inline DeliveredEvents events_of(const Delivery& delivery) {
  const wire::BatchView batch = wire::view_of(delivery.batch.bytes());
  const Seq first{batch.first.raw() + delivery.index};
  return {{batch.publisher, batch.incarnation}, {first, Seq{first.raw() + delivery.count - 1}}};
}

}  // namespace boato::sim
