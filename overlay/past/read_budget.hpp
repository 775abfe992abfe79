// SPDX-License-Identifier: Apache-2.0
// The memory that all readers of one peer share: requested pages, reordering buffers, subscription queues and
// the output of clients. Each of these buffers has a ReadShare, and may grow by a part of what is free. A
// small share is always granted, so stalled readers cannot stop the others.
#pragma once

#include <algorithm>
#include <atomic>
#include <cstdint>
#include <utility>

namespace boato {

// Any thread may use it. It must outlive its shares.
struct ReadBudget {
  explicit ReadBudget(std::size_t bytes) : bytes_max{bytes} {}

  const std::size_t bytes_max;
  std::atomic<std::size_t> used{0};
};

class ReadShare {
 public:
  static constexpr std::size_t bytes_least = std::size_t{8} << 10;

  ReadShare() = default;  // It has no limit.
  explicit ReadShare(ReadBudget* budget) : budget_{budget} {}
  ReadShare(ReadShare&& other) noexcept : budget_{other.budget_}, held_{std::exchange(other.held_, 0)} {}
  ~ReadShare() { hold(0); }

  // The buffer has this size now.
  void hold(std::size_t bytes) {
    bytes -= bytes % granule_;
    if (budget_ && bytes != held_)
      budget_->used.fetch_add(bytes - std::exchange(held_, bytes), std::memory_order_relaxed);
  }
  // The size that the buffer may have.
  [[nodiscard]] std::size_t allowance() const {
    if (!budget_) return SIZE_MAX;
    const std::size_t others = budget_->used.load(std::memory_order_relaxed) - held_;
    return std::max(bytes_least, (budget_->bytes_max - std::min(others, budget_->bytes_max)) / 4);
  }

 private:
  static constexpr std::size_t granule_ = 4096;  // Most changes thus leave the shared counter alone.

  ReadBudget* budget_ = nullptr;
  std::size_t held_ = 0;
};

}  // namespace boato
