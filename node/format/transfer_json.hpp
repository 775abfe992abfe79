// SPDX-License-Identifier: Apache-2.0
// The results of backups, restores, exports and imports as items.
#pragma once

#include <boato/backup.hpp>
#include <boato/transfer.hpp>

#include "node/util/json.hpp"

namespace boato {

[[nodiscard]] inline Json totals_json(const char* kind, const BackupTotals& totals) {
  return {{"t", kind},
          {"topics", totals.topics},
          {"events", totals.events},
          {"cursors", totals.cursors},
          {"queues", totals.queues},
          {"messages", totals.messages},
          {"rules", totals.rules},
          {"missing", totals.missing},
          {"duplicate", totals.duplicate}};
}

[[nodiscard]] inline Json transfer_json(const std::string& topic, const Transfer& done) {
  return {{"t", "transfer"},
          {"topic", topic},
          {"events", done.events},
          {"missing", done.missing},
          {"duplicate", done.duplicate},
          {"minority", done.minority}};
}

}  // namespace boato
