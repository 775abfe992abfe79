// SPDX-License-Identifier: Apache-2.0
// Counts the application's uses of one topic. TopicManager keeps the topic open while it has a use.
#pragma once

#include "overlay/core/per_topic/topic_use.hpp"

#include <array>
#include <cstdint>
#include <optional>

namespace boato {

class UseCounts {
 public:
  static constexpr std::size_t order_count = 5;

  // `order` is the order that a subscriber has requested explicitly.
  void add(Use use, std::optional<Order> order) {
    ++count_of(use);
    if (order) ++by_order_[static_cast<std::size_t>(*order)];
  }
  // False: the topic has no such use.
  bool remove(Use use, std::optional<Order> order) {
    if (count_of(use) == 0) return false;
    --count_of(use);
    if (order) --by_order_[static_cast<std::size_t>(*order)];
    return true;
  }
  // All patterns that match the topic count as one use.
  void set_matched(bool matched) { matched_ = matched; }
  void clear() {
    subscribers_ = publishers_ = 0;
    matched_ = false;
  }

  [[nodiscard]] bool matched() const { return matched_; }
  [[nodiscard]] bool delivers() const { return subscribers_ > 0 || matched_; }
  [[nodiscard]] bool publishes() const { return publishers_ > 0; }
  // The topic was opened by its name, and not only by a pattern.
  [[nodiscard]] bool named() const { return subscribers_ > 0 || publishes(); }
  [[nodiscard]] bool any() const { return named() || matched_; }
  [[nodiscard]] bool requests(Order order) const { return by_order_[static_cast<std::size_t>(order)] > 0; }

 private:
  std::uint32_t& count_of(Use use) { return use == Use::subscribe ? subscribers_ : publishers_; }

  std::uint32_t subscribers_ = 0;
  std::uint32_t publishers_ = 0;
  std::array<std::uint32_t, order_count> by_order_{};
  bool matched_ = false;
};

}  // namespace boato
