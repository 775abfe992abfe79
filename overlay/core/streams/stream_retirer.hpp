// SPDX-License-Identifier: Apache-2.0
// Retires the finished streams of a topic, so that their number follows concurrent use.
// A stream is finished when its publisher is gone, and nothing of it is missing or waits for delivery.
// docs/design/multicast.md gives the rules.
#pragma once

#include "overlay/core/base/topic_table.hpp"
#include "overlay/replica/journal.hpp"
#include "overlay/replica/stored.hpp"
#include "overlay/wire/event_messages.hpp"

#include <span>

namespace boato {

class StreamRetirer {
 public:
  explicit StreamRetirer(PeerContext& peer) : peer_{peer} {}

  // Rebuilds the stream set and the replica's streams from the store.
  void restore(Time now, TopicState& topic, std::span<const StoredStream> stored);
  // Call before a batch is taken in. If the stream set is full, it retires the oldest finished streams.
  void make_room(Time now, TopicState& topic);
  // Call after a batch of this publisher has brought new events.
  void on_events(Time now, TopicState& topic, const PeerId& publisher);
  // Call after streams may have been added.
  void schedule(Time now, TopicState& topic) const;
  // This member is done with the events of an entry in the list of ended streams.
  void retire_listed(Time now, TopicState& topic, const EndedEntry& entry);
  void on_deadline(Time now, TopicState& topic, Journal& disk);
  void on(Time now, const LinkInfo& from, TopicState& topic, const wire::Retired& message);

 private:
  class FinishedCheck;

  [[nodiscard]] bool is_cached(const TopicState& topic, StreamIndex stream) const;
  [[nodiscard]] bool has_expired(const TopicState& topic, StreamIndex stream) const;
  [[nodiscard]] Duration quiet_period(const TopicState& topic) const;
  void retire_expired(Time now, TopicState& topic);
  void prune_tombstones(Time now, TopicState& topic);
  void prune_replica(Time now, TopicState& topic, Journal& disk);
  bool retire(Time now, TopicState& topic, StreamIndex stream) const;

  PeerContext& peer_;
};

}  // namespace boato
