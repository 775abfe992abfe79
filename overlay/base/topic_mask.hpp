// SPDX-License-Identifier: Apache-2.0
// A set of topics in 64 bits. It may claim a topic that was not added, and never misses one.
#pragma once

#include "overlay/base/strong.hpp"

#include <bit>
#include <cstdint>

namespace boato {

class TopicMask {
 public:
  TopicMask() = default;
  [[nodiscard]] static TopicMask all() { return TopicMask{~std::uint64_t{0}}; }

  void add(TopicTag topic) { bits_ |= bit_of(topic); }
  [[nodiscard]] bool has(TopicTag topic) const { return (bits_ & bit_of(topic)) != 0; }
  [[nodiscard]] bool empty() const { return bits_ == 0; }
  [[nodiscard]] int size_least() const { return std::popcount(bits_); }
  TopicMask operator|(TopicMask other) const { return TopicMask{bits_ | other.bits_}; }
  bool operator==(const TopicMask&) const = default;

 private:
  explicit TopicMask(std::uint64_t bits) : bits_{bits} {}
  // The tag 0 stands for frames without a topic, and has a bit of its own.
  static std::uint64_t bit_of(TopicTag topic) {
    return topic == TopicTag{} ? 1 : std::uint64_t{2} << topic.raw() % 63;
  }

  std::uint64_t bits_ = 0;
};

}  // namespace boato
