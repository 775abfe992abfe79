// SPDX-License-Identifier: Apache-2.0
// The time to a receipt of a disk topic, beside the time of one write and sync on the same disk.
#pragma once

#include "tools/bench/harness.hpp"

namespace bench {

// Prints the medians, and returns the exit code.
int compare_disk_receipts(const Work& work, bool json);

}  // namespace bench
