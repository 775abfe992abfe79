// SPDX-License-Identifier: Apache-2.0
// Shares the queue of a store among its logs. The store commits in order, so each log may have only a few
// bytes there. Its further writes wait here in their order, and those of other logs overtake them.
#pragma once

#include "overlay/base/ring.hpp"
#include "overlay/effects/persist.hpp"

#include <cstddef>
#include <map>

namespace boato {

// A Write has the members `log` and `bytes`. Each `pass` is called with a Write&& that may go to the store.
template <class Write>
class WriteShares {
 public:
  explicit WriteShares(std::size_t window_bytes) : window_bytes_{window_bytes} {}

  // The bytes of a log that are at the store.
  [[nodiscard]] std::size_t in_flight(LogSlot log) const {
    const auto at = logs_.find(log);
    return at == logs_.end() ? 0 : at->second.in_flight;
  }
  [[nodiscard]] bool holds_back(LogSlot log) const {
    const auto at = logs_.find(log);
    return at != logs_.end() && !at->second.held.empty();
  }

  template <class Pass>
  void add(Write write, const Pass& pass) {
    if (write.bytes == 0 && !holds_back(write.log)) return pass(std::move(write));
    Share& share = logs_[write.log];
    if (share.held.empty() && has_room(share)) return send(share, std::move(write), pass);
    share.held.push_back(std::move(write));
  }

  template <class Pass>
  void on_written(LogSlot log, std::size_t bytes, const Pass& pass) {
    if (bytes == 0) return;
    Share& share = logs_.at(log);
    share.in_flight -= bytes;
    in_flight_ -= bytes;
    while (!share.held.empty() && has_room(share)) send(share, share.held.take_front(), pass);
    if (share.in_flight == 0) logs_.erase(log);
  }

  template <class Pass>
  void release_all(const Pass& pass) {
    for (auto& [log, share] : logs_)
      while (!share.held.empty()) send(share, share.held.take_front(), pass);
  }

  void clear() {
    logs_.clear();
    in_flight_ = 0;
  }

 private:
  struct Share {
    std::size_t in_flight = 0;
    Ring<Write> held;
  };

  [[nodiscard]] bool has_room(const Share& share) const {
    return in_flight_ < window_bytes_ || share.in_flight <= window_bytes_ / logs_.size();
  }
  template <class Pass>
  void send(Share& share, Write&& write, const Pass& pass) {
    share.in_flight += write.bytes;
    in_flight_ += write.bytes;
    pass(std::move(write));
  }

  std::size_t window_bytes_, in_flight_ = 0;
  std::map<LogSlot, Share> logs_;  // Only logs with bytes in flight are listed.
};

}  // namespace boato
