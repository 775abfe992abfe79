// SPDX-License-Identifier: Apache-2.0
// How far the streams of a topic had come at this peer at an earlier moment. The peer reads that from the
// arrival times that its cache keeps, by its own monotonic clock, so no clocks of different hosts are
// compared.
#pragma once

#include "overlay/base/strong.hpp"
#include "overlay/effects/past.hpp"

#include <cstdint>
#include <map>
#include <optional>
#include <vector>

namespace boato {

class PeerContext;
class TopicState;

struct PastPosition {
  StreamTag stream;
  Seq least;  // The events up to here existed at that moment.
  Seq most;   // No later event had arrived here.
};

struct PastPositions {
  bool is_intact_replica = false;
  // The total order had reached this sequence number, or was about to. Empty: this peer cannot say.
  std::optional<std::uint64_t> number;
  std::vector<PastPosition> streams;
};

// What the live delivery of a topic has skipped at its start.
struct DeliveryStart {
  std::map<StreamTag, Seq> streams;  // the highest number in each stream
  std::uint64_t number = 0;          // the highest number in the total order
  std::uint64_t next_number = 0;     // The total order has delivered or skipped every number below this one.
};

[[nodiscard]] DeliveryStart delivery_start_of(const TopicState& topic);
// What the reader has skipped, if it has made a new cursor.
[[nodiscard]] DeliveryStart cursor_start_of(const PeerContext& peer, const TopicState& topic,
                                            ReaderId reader);
// The moment lies between `earliest` and `latest`.
[[nodiscard]] PastPositions positions_at(const PeerContext& peer, const TopicState& topic, Time earliest,
                                         Time latest);

}  // namespace boato
