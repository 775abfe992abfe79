// SPDX-License-Identifier: Apache-2.0
// Remembers names for at least a second. It keeps only their hashes, so it may also claim another name.
#pragma once

#include <chrono>
#include <set>
#include <string_view>
#include <utility>

namespace boato::gateway::mqtt {

class RecentNames {
 public:
  void add(std::string_view name) {
    age();
    newer_.insert(hash(name));
  }

  [[nodiscard]] bool has(std::string_view name) {
    if (newer_.empty() && older_.empty()) return false;
    age();
    return newer_.contains(hash(name)) || older_.contains(hash(name));
  }

 private:
  static std::size_t hash(std::string_view name) { return std::hash<std::string_view>{}(name); }

  void age() {
    constexpr auto period = std::chrono::seconds{1};
    const auto now = std::chrono::steady_clock::now();
    if (now - began_ < period) return;
    older_ = std::exchange(newer_, {});
    if (now - began_ >= 2 * period) older_.clear();
    began_ = now;
  }

  std::set<std::size_t> newer_, older_;
  std::chrono::steady_clock::time_point began_;  // of newer_
};

}  // namespace boato::gateway::mqtt
