// SPDX-License-Identifier: Apache-2.0
// The recent load of one topic at this peer, for the topology tools.
#pragma once

#include "overlay/base/rate_meter.hpp"

namespace boato {

struct TopicRates {
  RateMeter published_events, published_batches, published_bytes;
  RateMeter arrived_events;  // They include this peer's own events, but no duplicates.
};

}  // namespace boato
