// SPDX-License-Identifier: Apache-2.0
// What this peer may do, as the application's threads see it. The other peers enforce the rules; this check
// only gives the caller an error at once, instead of a timeout. Any thread.
#pragma once

#include <boato/result.hpp>

#include "node/engine/base/ports.hpp"
#include "overlay/access/rights.hpp"

#include <atomic>
#include <mutex>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace boato {

class OwnRights {
 public:
  struct State {
    PeerId self;
    bool denied = false, needs_grant = false;
    std::optional<Rights> grant{};
    bool checks_only_administration = false;
  };
  explicit OwnRights(const ClockPort& clock) : clock_{clock} {}
  void set(State state);

  // Errors: not_allowed.
  [[nodiscard]] Result<void> check(Right right, std::string_view name) const {
    return restricted_.load(std::memory_order_relaxed) ? check_state(right, name) : Result<void>{};
  }

  // The last patterns that this peer was not allowed to read. A trace names them as a cause.
  struct RefusedRead {
    std::string pattern, cause;
  };
  [[nodiscard]] std::vector<RefusedRead> refused_reads() const;

 private:
  [[nodiscard]] Result<void> check_state(Right right, std::string_view name) const;

  const ClockPort& clock_;
  std::atomic<bool> restricted_{false};
  mutable std::mutex mutex_;
  State state_;                                     // guarded by mutex_
  mutable std::vector<RefusedRead> refused_reads_;  // the same
};

}  // namespace boato
