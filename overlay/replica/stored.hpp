// SPDX-License-Identifier: Apache-2.0
// What a store holds when a process begins, as its host reads it out.
#pragma once

#include "overlay/effects/persist.hpp"
#include "overlay/stream/stream_key.hpp"

#include <cstddef>
#include <string>
#include <vector>

namespace boato {

struct StoredStream {
  StreamKey key;
  Seq floor;                    // nothing up to here is kept any more
  Seq upto;                     // held without a hole, from the floor on
  std::vector<SeqRange> above;  // held beyond a hole
  std::vector<SeqRange> damaged{};
  Seq listed{};  // by its newest entry in the list of ended streams
  ListPosition listed_at = 0;
};

struct StoredTopic {
  TopicId topic;
  // Its founding, as signed, who the replicas have been, and what this one has accepted last; empty: it was
  // removed.
  std::string genesis;
  Epoch promised{};         // as a voter about its successors
  std::uint64_t whole = 0;  // it holds all that it owes to this configuration
  std::vector<StoredStream> streams;
  std::vector<DurableCursor> cursors{};
  std::vector<std::vector<std::byte>> order{};  // records of the voters' log, if it has a total order
  LogFloor floor{};
  bool order_is_damaged = false;  // `order` is empty for that reason
  bool is_rescued = false;        // It may lack its newest commits.
  // `streams` omits most listed streams, but not the last one. None has a higher incarnation than this.
  Incarnation list_horizon{};
};

}  // namespace boato
