// SPDX-License-Identifier: Apache-2.0
// Merges the journals of many nodes into one timeline, in which each change appears once.
#pragma once

#include <boato/topology.hpp>

#include "node/host/inspect/change_report.hpp"

namespace boato {

struct ObservedChange {
  report::Change change;  // Its time is that of the asker's clock.
  std::string observer;
};

[[nodiscard]] std::vector<TimelineEntry> merge_changes(std::vector<ObservedChange> changes);

}  // namespace boato
