// SPDX-License-Identifier: Apache-2.0
// Fills a new store with what checks of one that has lost something: row by row, without its indexes, past
// pages that cannot be read. It keeps the records, voter journals, cursors and last values. Lost events
// become damaged batches, which other replicas repair and readers see as gaps. The old files stay as they
// are.
#pragma once

#include "node/store/log_store.hpp"

#include <cstdint>
#include <functional>
#include <optional>
#include <string>

namespace boato {

// Something that a rescue could not save.
struct Unsaved {
  std::optional<TopicId> topic;  // Empty: it may concern any topic.
  std::string what;
};

struct RescueReport {
  std::uint64_t batches = 0, events = 0;  // carried over
  std::uint64_t bad = 0;                  // rows that do not check, or of which the stream is not known
  std::uint64_t no_room = 0;              // batches that check, and found no room in the new store
  std::uint64_t refused = 0;              // batches that check, and leave more holes than a stream may have
  std::uint64_t unreadable = 0;           // places that SQLite cannot read
  std::vector<Unsaved> unsaved{};
  std::map<TopicId, std::string> records{};  // the signed creation records, which have the names
};

// The reason why the store must not be rescued: it has a newer format, or it cannot be read for a cause
// other than damage.
[[nodiscard]] std::optional<std::string> rescue_obstacle(const std::string& folder);

// Reads `from`, which nobody has open, and writes into `into`. `progress` is told the place now and then.
// False: `into` is fenced.
[[nodiscard]] bool rescue(const std::string& from, const char* vfs, LogStore& into, RescueReport& report,
                          const std::function<void(RowId place, RowId last)>& progress = {});

}  // namespace boato
