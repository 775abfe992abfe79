// SPDX-License-Identifier: Apache-2.0
// Reads the retained events of a topic on the calling thread.
#pragma once

#include <boato/peer.hpp>

#include "node/engine/api/history_items.hpp"

#include <chrono>
#include <functional>

namespace boato {

struct HistoryScan {
  std::chrono::steady_clock::time_point until = std::chrono::steady_clock::time_point::max();
  Duration stall_max = std::chrono::hours{24};  // without a new item
  bool from_minority = false;
  Start from = Start::beginning();
  std::uint64_t* purged = nullptr;  // It receives the newest tombstone that compaction has removed.
};

// `on_item` gets the events and the gaps. Errors: no_quorum, not_allowed, timeout, and those of `on_item`.
[[nodiscard]] Result<void> scan_history(Peer& peer, std::string_view topic, const HistoryScan& scan,
                                        const std::function<Result<void>(const Item&)>& on_item);
// The events of a gap that should still exist. A gap of unknown size counts as one.
[[nodiscard]] std::uint64_t count_unreadable(const Item& item);

}  // namespace boato
