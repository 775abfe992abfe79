// SPDX-License-Identifier: Apache-2.0
// The newest lines of a peer's log, for the request `logs`. Any thread.
#pragma once

#include <cstdint>
#include <deque>
#include <mutex>
#include <string>
#include <utility>
#include <vector>

namespace boato {

class LogHistory {
 public:
  struct Line {
    std::uint64_t number = 0;  // from 1
    std::string json;
  };

  void add(std::string json) {
    const std::lock_guard lock{mutex_};
    lines_.push_back({++added_, std::move(json)});
    if (lines_.size() > lines_max) lines_.pop_front();
  }

  [[nodiscard]] std::vector<Line> after(std::uint64_t number) const {
    const std::lock_guard lock{mutex_};
    std::vector<Line> later;
    for (const Line& line : lines_)
      if (line.number > number) later.push_back(line);
    return later;
  }

 private:
  static constexpr std::size_t lines_max = 1000;

  mutable std::mutex mutex_;
  std::deque<Line> lines_;
  std::uint64_t added_ = 0;
};

}  // namespace boato
