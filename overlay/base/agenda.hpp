// SPDX-License-Identifier: Apache-2.0
// Keys with one due time each. Its owner visits only the keys that are due, however many others there are.
#pragma once

#include "overlay/base/strong.hpp"

#include <map>
#include <optional>
#include <set>
#include <utility>
#include <vector>

namespace boato {

template <class Key, class When = Time>
class Agenda {
 public:
  void set(const Key& key, When time) {
    const auto [at, is_new] = times_.try_emplace(key, time);
    if (is_new) return static_cast<void>(queue_.emplace(time, key));
    if (at->second == time) return;
    auto entry = queue_.extract({std::exchange(at->second, time), key});
    entry.value().first = time;
    queue_.insert(std::move(entry));
  }
  void remove(const Key& key) {
    if (const auto entry = times_.extract(key)) queue_.erase({entry.mapped(), key});
  }

  [[nodiscard]] std::optional<When> next_time() const {
    return queue_.empty() ? std::nullopt : std::optional{queue_.begin()->first};
  }
  [[nodiscard]] std::optional<Key> first_due(When now) const {
    if (queue_.empty() || queue_.begin()->first > now) return std::nullopt;
    return queue_.begin()->second;
  }
  // The keys stay in the agenda.
  [[nodiscard]] std::vector<Key> due(When now, std::size_t most) const {
    std::vector<Key> found;
    for (auto at = queue_.begin(); at != queue_.end() && at->first <= now && found.size() < most; ++at)
      found.push_back(at->second);
    return found;
  }

 private:
  std::map<Key, When> times_;
  std::set<std::pair<When, Key>> queue_;
};

}  // namespace boato
