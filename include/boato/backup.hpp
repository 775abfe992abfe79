// SPDX-License-Identifier: Apache-2.0
// Backups of a running overlay, and files of single queues. docs/guide/backup.md says what they contain.
#pragma once

#include <boato/peer.hpp>
#include <boato/result.hpp>

#include <cstdint>
#include <functional>
#include <string>
#include <string_view>

namespace boato {

struct BackupTotals {
  std::uint64_t topics = 0, events = 0, cursors = 0, queues = 0, messages = 0, rules = 0;
  std::uint64_t missing = 0;    // events and messages that no replica could supply
  std::uint64_t duplicate = 0;  // import_queue: the messages that an earlier import had put
};

// It is called often, on the calling thread. If it returns false, the call ends with Errc::closed.
using BackupProgress = std::function<bool(const BackupTotals&)>;

// Writes the declarations, events, cursors, queued messages and access rules into a folder. The backup
// appears whole or not at all, and replaces an earlier one. Errors: no_quorum and timeout (they name the
// topic), not_allowed, bad_config (the folder cannot be written).
[[nodiscard]] Result<BackupTotals> back_up(Peer& peer, const std::string& folder,
                                           const BackupProgress& progress = {});
// Loads a backup. Errors: bad_config (it is damaged) and conflict (one of its topics has events or another
// contract here), after which nothing has changed; those of Peer::topic and Topic::publish.
[[nodiscard]] Result<BackupTotals> restore(Peer& peer, const std::string& folder,
                                           const BackupProgress& progress = {});

// Writes the options and the unsettled messages of a queue into a file. It takes no message. Errors: no_such,
// and those of back_up().
[[nodiscard]] Result<BackupTotals> export_queue(Peer& peer, std::string_view queue, const std::string& file,
                                                const BackupProgress& progress = {});
// Puts the messages of such a file into `queue`, or into the queue that they came from. A missing queue is
// created. Importing a file again adds only what is missing. Errors: bad_config, and those of Queue::put.
[[nodiscard]] Result<BackupTotals> import_queue(Peer& peer, const std::string& file,
                                                std::string_view queue = {},
                                                const BackupProgress& progress = {});

}  // namespace boato
