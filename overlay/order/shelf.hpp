// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "overlay/stream/event_cache.hpp"

#include <functional>

namespace boato {

// Where payload lies that a delivery queue did not hold.
struct Shelf {
  TopicSlot topic;
  const EventCache& cache;
  // What a replica keeps longer: a batch with the first of these numbers; empty: there is none.
  std::function<EventRef(StreamIndex stream, SeqRange range)> kept{};
  bool elsewhere = false;  // what has left the cache may be had from replicas: see TotalOrder::recalls
  bool at_other_replicas = false;  // The same holds for events that this replica had given up.
};

}  // namespace boato
