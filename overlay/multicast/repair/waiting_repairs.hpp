// SPDX-License-Identifier: Apache-2.0
// Answers to our pulls that have come and wait to be taken in. Each costs a signature, some 60 us, and
// whoever catches up gets thousands at once: live events, votes and questions behind them would wait for
// seconds. So a turn takes some and leaves the rest to the next one, which hears the links first.
#pragma once

#include "overlay/base/slab.hpp"
#include "overlay/effects/link_table.hpp"
#include "overlay/wire/event_messages.hpp"

#include <cstddef>
#include <deque>
#include <optional>
#include <utility>
#include <vector>

namespace boato {

struct WaitingRepair {
  LinkInfo from;  // that link may be gone by now
  wire::Repair message;
  EventRef batch;
};

class WaitingRepairs {
 public:
  static constexpr std::size_t a_turn = 32;
  // Beyond either of these they are taken as they come.
  static constexpr std::size_t waiting_max = 16'384;
  static constexpr std::size_t bytes_max = std::size_t{32} << 20;

  // Whether this one is taken at once. Else it is to be added.
  [[nodiscard]] bool take_now() {
    const bool full = bytes_ > bytes_max || waiting_.size() >= waiting_max;
    return full || (waiting_.empty() && taken_++ < a_turn);
  }
  void add(Time now, WaitingRepair&& repair);
  // The next one that has waited, a_turn of them until the turn ends.
  [[nodiscard]] std::optional<WaitingRepair> next();
  void end_turn() { taken_ = 0; }

  [[nodiscard]] bool any_of(TopicTag topic) const;
  [[nodiscard]] Time next_deadline() const { return waiting_.empty() ? never : since_; }

 private:
  std::deque<WaitingRepair> waiting_;
  std::vector<std::pair<TopicTag, std::size_t>> topics_;  // how many are of each
  std::size_t bytes_ = 0, taken_ = 0;
  Time since_{};
};

}  // namespace boato
