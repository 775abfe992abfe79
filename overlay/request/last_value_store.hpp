// SPDX-License-Identifier: Apache-2.0
// Keeps the newest event of each key for unreliable topics. It keeps whole batches, so that other peers can
// verify their signatures. When the store is full, the oldest batch is evicted.
#pragma once

#include "overlay/wire/batch.hpp"

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <set>
#include <string>
#include <utility>
#include <vector>

namespace boato {

class LastValueStore {
 public:
  static constexpr std::size_t bytes_max = std::size_t{8} << 20;

  struct Values {
    Bytes batch;                        // valid until the store changes
    std::vector<std::uint32_t> events;  // the indexes of the last values, rising
  };

  // Whether add() would keep the batch.
  [[nodiscard]] bool has_news(TopicTag topic, const wire::BatchView& batch) const;
  void add(TopicTag topic, const wire::BatchView& batch, Bytes bytes);
  // Each publisher's batches are in stream order.
  [[nodiscard]] std::vector<Values> values(TopicTag topic) const;
  void forget_if(const std::function<bool(TopicTag)>& closed);
  // The topic's values count as incomplete if it had unsigned ones.
  void evict_unsigned(TopicTag topic);
  [[nodiscard]] bool has_evicted(TopicTag topic) const { return evicted_.contains(topic); }
  [[nodiscard]] bool empty() const { return batches_.empty(); }

 private:
  using Key = std::pair<TopicTag, std::string>;
  struct Value {
    EventId id;
    std::uint64_t time_us = 0;
    std::uint64_t batch = 0;
    std::uint32_t index = 0;
  };
  struct Batch {
    TopicTag topic;
    std::vector<std::byte> bytes;
    std::size_t values = 0;
  };

  // The last event of each key in the batch. Targeted events are left out.
  [[nodiscard]] static std::map<std::string, Value> last_of(const wire::BatchView& batch);
  [[nodiscard]] bool is_newer(const Key& key, const Value& value) const;
  void release(std::uint64_t batch);
  void evict(std::uint64_t batch);

  std::map<Key, Value> values_;
  std::map<std::uint64_t, Batch> batches_;  // by arrival
  std::set<TopicTag> evicted_;
  std::set<TopicTag> with_unsigned_;  // These topics may have unsigned batches.
  std::uint64_t last_batch_ = 0;
  std::size_t bytes_ = 0;
};

}  // namespace boato
