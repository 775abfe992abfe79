// SPDX-License-Identifier: Apache-2.0
// Of an optimistic subscription to a total order: what it was handed before that was decided.
//   events as they come -> come() -> show(), at the end of a turn -> handed out without a number
//   events by number -> decide(): those that were shown in this very place stand, and do not come again;
//                       at the first other one all the rest is undone, and shown anew behind what is decided
// Invariant: what was handed out and not undone is the order, followed by shown().
// Knows no predicate: whoever calls come() has asked it. Loop thread only.
#pragma once

#include "node/engine/base/drop_table.hpp"
#include "node/engine/delivery/shared_batch.hpp"
#include "node/engine/delivery/subscription_state.hpp"

#include <cstddef>
#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <utility>

namespace boato {

class Foresight {
 public:
  Foresight(SubscriptionState& subscription, DropTable& drops) : subscription_{subscription}, drops_{drops} {}
  ~Foresight();
  Foresight(const Foresight&) = delete;
  Foresight& operator=(const Foresight&) = delete;

  // These events are here, and have no number yet; the batch was lent without one.
  void come(SharedBatch* batch, std::uint32_t index, std::uint32_t count);
  // These are the next ones of the order: how many of them, from the first on, need not be handed out.
  // `wanted` says whether the subscription takes an event of the batch.
  using Wanted = std::function<bool(std::uint32_t index)>;
  [[nodiscard]] std::uint32_t decide(const SharedBatch& batch, std::uint32_t index, std::uint32_t count,
                                     const Wanted& wanted);
  // The end of a turn: hands out what has come, if there is `room` for it. What is not shown comes by number.
  void show(bool room);
  // Events that were handed out and are not decided.
  [[nodiscard]] std::uint64_t shown() const { return shown_events_; }

 private:
  static constexpr std::size_t runs_max = 4096;
  static constexpr std::size_t streams_max = 16'384;  // x 100 B; events of further ones come by number alone
  // An event that never gets a number (its publisher died with it) would be in the way for ever.
  static constexpr unsigned tries_max = 8;
  struct Run {
    SharedBatch* batch = nullptr;  // one reference
    std::uint32_t index = 0, count = 0;
    unsigned tries = 0;
    [[nodiscard]] std::uint64_t first() const { return batch->first + index; }
  };
  using Stream = std::pair<PeerId, std::uint64_t>;
  [[nodiscard]] static Stream stream_of(const SharedBatch& batch) {
    return {batch.publisher, batch.incarnation};
  }
  void tell_stands();
  void roll_back();

  SubscriptionState& subscription_;
  DropTable& drops_;
  std::deque<Run> shown_;    // in the order in which they were
  std::deque<Run> waiting_;  // for the end of the turn
  std::uint64_t shown_events_ = 0;
  std::uint64_t stands_upto_ = 0;            // this number, of an event that was shown before; 0: it is told
  std::map<Stream, std::uint64_t> decided_;  // of each stream up to here
};

}  // namespace boato
