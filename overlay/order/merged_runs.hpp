// SPDX-License-Identifier: Apache-2.0
// The runs of many announcements in one body: n x (length u16 BE | record of numbered_run.hpp).
#pragma once

#include "overlay/order/numbered_run.hpp"

#include <optional>
#include <vector>

namespace boato {

// Sorts the runs, and joins neighbours of one stream. A joined run keeps only its first log position.
// The runs of `exact` stay apart, because the receipts of their publisher name these positions.
[[nodiscard]] std::vector<std::byte> merge_runs(std::vector<NumberedRun> runs, StreamTag exact);
// Empty if the body is malformed.
[[nodiscard]] std::optional<std::vector<NumberedRun>> read_merged_runs(Bytes body);

}  // namespace boato
