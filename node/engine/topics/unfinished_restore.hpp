// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "overlay/membership/directory.hpp"
#include "overlay/parse/restore_topic.hpp"

namespace boato {

// Null if no restore is unfinished. A plain use of the name declares nothing.
[[nodiscard]] inline const TopicRecord* unfinished_restore(const Directory& directory) {
  const TopicRecord* record = directory.find(restore_topic);
  return record && !record->implicit ? record : nullptr;
}

}  // namespace boato
