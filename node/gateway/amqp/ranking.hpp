// SPDX-License-Identifier: Apache-2.0
// The priorities of the consumers of one queue. A consumer waits while one with a higher priority is ready.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <set>

namespace boato::gateway::amqp {

class Ranking {
 public:
  using Priority = std::int64_t;
  // Of consumers that share a feed.
  struct Standing {
    Priority lowest = 0, highest = 0;
    std::optional<Priority> ready{};  // the highest of a consumer that can take a message
    bool operator==(const Standing&) const = default;
  };

  // `wake` runs when floor() changes, and must not call this object.
  void report(const void* member, const Standing& standing, const std::function<void()>& wake);
  void leave(const void* member);
  // The lowest priority and the highest claim at the other gateways.
  void set_others(Priority lowest, Priority claim);

  // Consumers with a lower priority must wait.
  [[nodiscard]] Priority floor() const { return floor_; }
  [[nodiscard]] Priority lowest() const { return bounds_.empty() ? 0 : *bounds_.begin(); }
  // Another gateway has a consumer that may have to wait for one of this gateway.
  [[nodiscard]] bool outranks_others() const {
    return !bounds_.empty() && *bounds_.rbegin() > others_lowest_;
  }
  // The floor for the other gateways. It follows the consumers' credit only while that matters to them.
  [[nodiscard]] std::optional<Priority> claim() const;

  std::function<void()> on_claim;  // the claim has changed, and it matters

 private:
  struct Entry {
    Standing standing;
    std::function<void()> wake;
  };

  void forget(const Standing& standing);
  void update();

  std::map<const void*, Entry> members_;
  std::multiset<Priority> bounds_, ready_;
  Priority others_lowest_ = INT64_MAX, others_claim_ = INT64_MIN, floor_ = INT64_MIN;
  std::optional<Priority> claimed_;
};

}  // namespace boato::gateway::amqp
