// SPDX-License-Identifier: Apache-2.0
// Compacted topics. Such a topic has a total order, and retains the newest event of each key. A reader of its
// history gets these events with their original numbers, so the numbers have holes.
#pragma once

#include <boato/event.hpp>
#include <boato/types.hpp>

#include <chrono>
#include <string_view>

namespace boato {

// An event whose attribute of this name is true is a tombstone: it deletes its key.
inline constexpr std::string_view tombstone_attribute = "boato_deleted";
// A tombstone is retained at least so long, so that slow readers learn of the deletion.
inline constexpr std::chrono::hours tombstone_retention{24};
// The last line of a compacted topic's note.
inline constexpr std::string_view compaction_note = "boato:compact";

[[nodiscard]] inline bool is_compacted(const Contract& contract) {
  return contract.hold == Hold::checkpoint && contract.note.ends_with(compaction_note);
}

// The same contract for a compacted topic. Its limits of retention have no effect then.
[[nodiscard]] inline Contract compacted(Contract contract) {
  if (contract.order < Order::total) contract.order = Order::total;
  contract.hold = Hold::checkpoint;
  contract.retain_for = Duration{0};
  if (!is_compacted(contract))
    contract.note.append(contract.note.empty() ? "" : "\n").append(compaction_note);
  return contract;
}

[[nodiscard]] inline bool is_tombstone(const Event& event) {
  const bool* deleted = std::get_if<bool>(event.find(tombstone_attribute));
  return deleted != nullptr && *deleted;
}

}  // namespace boato
