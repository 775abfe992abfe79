// SPDX-License-Identifier: Apache-2.0
// Classifies each pair of events by the orders in which the subscribers received it.
#pragma once

#include "tools/order/history.hpp"

#include <cstddef>
#include <optional>
#include <string>
#include <vector>

namespace boato {

struct EventPair {
  std::string first, second;  // their payloads if those tell all events apart, else their ids
  // Empty: the order requires nothing of this pair.
  std::optional<bool> fifo;    // one publisher; all logs have them in its order
  std::optional<bool> causal;  // one happened before the other; all logs have that one first
  bool total = false;          // all logs have them in the same order
};

inline constexpr std::size_t pair_events_max = 256;

// The pairs of one topic or domain that some log has both of. Errors: too_large.
[[nodiscard]] Result<std::vector<EventPair>> classify_pairs(const History& history);

// "FIFO, total, causal", "total, not FIFO, not causal", "no order"
[[nodiscard]] std::string in_words(const EventPair& pair);

}  // namespace boato
