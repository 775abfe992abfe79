// SPDX-License-Identifier: Apache-2.0
// The store of in-memory replicas. It has the operations and answers of the store on disk
// (effects/persist.hpp), and the core applies them within the loop iteration.
//
// Pinned topics lose events only through RaiseFloor. Together they may use twice the budget, and further
// events are refused. The other topics share the rest of the budget, but at least a quarter of it. When that
// is used up, the largest of them loses its oldest events.
#pragma once

#include "overlay/base/ring.hpp"
#include "overlay/effects/effects.hpp"
#include "overlay/replica/config.hpp"
#include "overlay/stream/stream_key.hpp"

#include <cstddef>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <utility>
#include <vector>

namespace boato {

class RamStore {
 public:
  struct Batch {
    Seq first, last;
    EventRef bytes;
    std::uint64_t place = 0;  // in the order of arrival
    Seq evicted_above{};      // The last event of the later batches that were evicted before this one, or 0.
  };

  explicit RamStore(const RamStoreConfig& config) : config_{config} {}

  // All of it is kept when this returns, except for the refused operations.
  [[nodiscard]] Persisted keep(const Persist& batch);
  // The batches with events of the range, in stream order, up to read_bytes_max; none: it has none any more.
  void read(const TopicId& topic, const StreamKey& stream, SeqRange range, std::vector<EventRef>& out) const;
  // The first batch of the stream that ends at or behind `seq`, or null.
  [[nodiscard]] const Batch* find(const TopicId& topic, const StreamKey& stream, Seq seq) const;
  // Visits the batches in the order of arrival from a place on, until `visit` returns false.
  void each_arrived(const TopicId& topic, std::uint64_t place,
                    const std::function<bool(const StreamKey&, const Batch&)>& visit) const;
  void forget(const TopicId& topic);

  [[nodiscard]] std::size_t bytes() const { return pinned_bytes_ + evictable_bytes_; }
  [[nodiscard]] std::size_t read_bytes_max() const { return config_.read_bytes_max; }
  // The pinned topics have used half of the room that they can have.
  [[nodiscard]] bool lacks_room() const { return pinned_bytes_ >= config_.bytes_max; }
  [[nodiscard]] std::size_t pinned_bytes() const { return pinned_bytes_; }
  [[nodiscard]] std::size_t pinned_bytes_max() const { return 2 * config_.bytes_max; }
  [[nodiscard]] bool is_full() const { return pinned_bytes_ >= pinned_bytes_max(); }

 private:
  using Batches = Ring<Batch>;  // by rising number
  struct Arrival {
    std::uint64_t place = 0;
    Time at{};
    StreamKey stream;
    Seq first;
  };
  struct Topic {
    Retention retain;
    std::map<StreamKey, Batches> streams;
    Ring<Arrival> arrivals;  // oldest first; only a pinned topic has some whose batches are gone
    std::uint64_t events = 0, bytes = 0, batches = 0;
    Time due = never;  // its entry in due_
  };
  using Named = std::pair<const TopicId, Topic>;

  // The index of the first batch that ends at or behind `seq`.
  [[nodiscard]] static std::size_t reaching(const Batches& batches, Seq seq);
  [[nodiscard]] static const Batch* batch_of(const Topic& topic, const Arrival& arrival);
  [[nodiscard]] static std::size_t cost_of(const Topic& topic);
  [[nodiscard]] std::size_t& total_of(const Topic& topic);
  std::optional<Refusal> append(Time now, Topic& topic, const AppendBatch& op);
  void erase(Topic& topic, Batches& batches, std::size_t index);
  void raise_floor(Topic& topic, const RaiseFloor& op, std::vector<FloorRaised>& floors);
  void evict_oldest(Named& topic, std::vector<FloorRaised>& floors);
  void apply_limits(Time now, Named& topic, std::vector<FloorRaised>& floors);
  void make_room(std::vector<FloorRaised>& floors);

  const RamStoreConfig config_;
  std::map<TopicId, Topic> topics_;
  std::set<std::pair<Time, TopicId>> due_;  // when each topic's oldest batch may reach the age limit
  std::uint64_t arrivals_ = 0;
  std::size_t pinned_bytes_ = 0, evictable_bytes_ = 0;
};

}  // namespace boato
