// SPDX-License-Identifier: Apache-2.0
// What the compaction of a topic may remove. The policy is a line of the topic's note:
// "boato:policy KEEPS_OUTDATED DELAY_US TOMBSTONES_US SINCE". The default policy has no line.
#pragma once

#include <boato/compaction.hpp>

#include <algorithm>
#include <array>
#include <charconv>

namespace boato {

inline constexpr std::string_view compaction_policy_label = "boato:policy";

struct CompactionPolicy {
  bool keeps_outdated = false;  // Only delete_before() removes events.
  Duration delay{};             // Younger events stay.
  Duration tombstones_for = tombstone_retention;
  std::uint64_t since = 0;  // the topic's last number when set_compaction() made it a compacted one
  bool operator==(const CompactionPolicy&) const = default;
};

[[nodiscard]] inline CompactionPolicy compaction_policy(const Contract& contract) {
  const std::size_t line = contract.note.rfind(compaction_policy_label);
  if (!is_compacted(contract) || line == std::string::npos) return {};
  std::array<std::int64_t, 4> fields{};
  const char* at = contract.note.data() + line + compaction_policy_label.size();
  for (std::int64_t& field : fields) {
    if (*at != ' ') return {};
    at = std::from_chars(at + 1, contract.note.data() + contract.note.size(), field).ptr;
    if (field < 0) return {};
  }
  return {fields[0] != 0, Duration{fields[1]}, Duration{fields[2]}, static_cast<std::uint64_t>(fields[3])};
}

// The same contract for a compacted topic with this policy.
[[nodiscard]] inline Contract compacted(Contract contract, const CompactionPolicy& policy) {
  contract = compacted(std::move(contract));
  std::string& note = contract.note;
  note.erase(std::min(note.rfind(compaction_policy_label), note.size() - compaction_note.size()));
  if (policy != CompactionPolicy{})
    note += std::string{compaction_policy_label} + (policy.keeps_outdated ? " 1 " : " 0 ") +
            std::to_string(policy.delay.count()) + ' ' + std::to_string(policy.tombstones_for.count()) + ' ' +
            std::to_string(policy.since) + '\n';
  note += compaction_note;
  return contract;
}

}  // namespace boato
