// SPDX-License-Identifier: Apache-2.0
// Keeps the record of a topic small when its replicas change often. One summary replaces a run of old
// changes. It names the replicas after the run, and those that came and went, whose sequence numbers stay
// valid.
#pragma once

#include "overlay/effects/self.hpp"
#include "overlay/membership/topic_record.hpp"

#include <optional>
#include <vector>

namespace boato {

struct HistorySummary {
  std::uint64_t after = 0;  // the configuration before the run
  ReplicaChange change;
};

// Empty unless the record has so many changes that a summary is due.
[[nodiscard]] std::vector<std::byte> sign_due_summary(const Self& self, const TopicRecord& record);
// Empty if the statement is malformed, or changes nothing in this record. The signature is not checked.
[[nodiscard]] std::optional<HistorySummary> decode_summary(const TopicRecord& record,
                                                           const wire::StatementView& statement);
// The summary replaces the changes that it covers.
void apply_summary(TopicRecord& record, HistorySummary summary);

}  // namespace boato
