// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string_view>

namespace boato {

// This topic exists while a restore is unfinished. Compaction and the bindings of restored queues wait for
// its removal.
inline constexpr std::string_view restore_topic = "boato/restore";

}  // namespace boato
