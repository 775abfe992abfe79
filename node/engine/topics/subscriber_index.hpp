// SPDX-License-Identifier: Apache-2.0
// Finds the subscribers of a topic whose filters match a live event. The cost of an event then depends on its
// matches, and not on the number of subscriptions. Loop thread only.
#pragma once

#include "node/engine/topics/subscriber.hpp"
#include "overlay/interest/batch_reader.hpp"
#include "overlay/interest/interest_index.hpp"

#include <map>
#include <span>
#include <unordered_map>
#include <vector>

namespace boato {

class SubscriberIndex {
 public:
  // Below this number, asking each subscriber is as fast.
  static constexpr std::size_t subscribers_least = 16;

  // A subscriber, and the part of a batch that has all of its matches.
  struct Match {
    const TopicSubscriber* subscriber;
    std::uint32_t index, count;
  };

  // `topic` outlives this.
  SubscriberIndex(std::string_view topic, std::span<const TopicSubscriber> subscribers, std::uint64_t seed);

  void add(const TopicSubscriber& subscriber);
  void remove(const Feed& feed);

  // The subscribers that must see every event and every gap.
  [[nodiscard]] std::span<const TopicSubscriber> unindexed() const { return unindexed_; }
  [[nodiscard]] std::size_t indexed(Order order) const;
  // Appends the indexed subscribers that may want some of these events.
  void match(SharedBatch& batch, const Delivery& delivery, std::vector<Match>& out);

 private:
  struct Indexed {
    TopicSubscriber subscriber{};
    std::size_t match = 0;  // Its place in the result, if it is there.
  };

  InterestIndex index_;
  BatchReader reader_;
  std::vector<Indexed> by_id_;
  std::unordered_map<const Feed*, InterestId> ids_;
  std::map<Order, std::size_t> counts_;
  std::vector<TopicSubscriber> unindexed_;
  std::vector<InterestId> found_;
};

}  // namespace boato
