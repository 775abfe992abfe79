// SPDX-License-Identifier: Apache-2.0
// Keeps live events of an unreliable topic from a feed while it waits for the last values. Afterwards it
// drops the events that were still on their way, and are not newer than a last value of their stream.
#pragma once

#include "node/engine/delivery/shared_batch.hpp"

#include <algorithm>
#include <cstdint>
#include <map>
#include <utility>

namespace boato {

class LastValueGate {
 public:
  void close() { closed_ = true; }
  void open() { closed_ = false; }
  // This event was delivered as a last value.
  void pass(const SharedBatch& batch, std::uint32_t index) {
    passed_[{batch.publisher, batch.incarnation}] = batch.first + index;
  }
  // How many of the events from `index` on must be dropped.
  [[nodiscard]] std::uint32_t dropped(const SharedBatch& batch, std::uint32_t index,
                                      std::uint32_t count) const {
    if (closed_) return count;
    const auto at = passed_.find({batch.publisher, batch.incarnation});
    if (at == passed_.end() || at->second < batch.first + index) return 0;
    return static_cast<std::uint32_t>(std::min<std::uint64_t>(count, at->second - (batch.first + index) + 1));
  }
  [[nodiscard]] bool in_use() const { return closed_ || !passed_.empty(); }

 private:
  std::map<std::pair<PeerId, std::uint64_t>, std::uint64_t> passed_;
  bool closed_ = false;
};

}  // namespace boato
