// SPDX-License-Identifier: Apache-2.0
// The events of `boato pub` that wait for their receipts. The window grows while receipts come quickly. It
// stays small otherwise, so that events do not spend their time limit behind each other.
#pragma once

#include <boato/types.hpp>

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <deque>
#include <optional>

namespace boato {

class PublishWindow {
 public:
  using Clock = std::chrono::steady_clock;
  static constexpr std::size_t events_min = 1000, events_max = 131'072;
  struct Entry {
    Clock::time_point sent;
    std::optional<EventId> event{};  // once it is accepted
    bool open = true;
  };

  explicit PublishWindow(Duration within)
      : quick_{std::min<Duration>(within / 32, std::chrono::milliseconds{150})} {}

  // Ids are consecutive.
  void add(std::int64_t id, Clock::time_point now) {
    if (entries_.empty()) first_ = id;
    entries_.push_back({now});
    ++open_;
  }
  [[nodiscard]] Entry* find(std::int64_t id) {
    const auto index = static_cast<std::size_t>(id - first_);
    return id >= first_ && index < entries_.size() && entries_[index].open ? &entries_[index] : nullptr;
  }
  void close(Entry& entry, Clock::time_point now) {
    limit_ = std::clamp(now - entry.sent < quick_ ? limit_ + 7 : limit_ - 1, events_min, events_max);
    entry.open = false;
    --open_;
    for (; !entries_.empty() && !entries_.front().open; ++first_) entries_.pop_front();
  }
  [[nodiscard]] Entry* oldest() { return entries_.empty() ? nullptr : &entries_.front(); }
  [[nodiscard]] bool has_room() const { return open_ < limit_; }

 private:
  Duration quick_;
  std::deque<Entry> entries_;
  std::int64_t first_ = 0;
  std::size_t open_ = 0, limit_ = events_min;
};

}  // namespace boato
