// SPDX-License-Identifier: Apache-2.0
// Backups of a running overlay, and files of single queues. docs/guide/backup.md says what they contain.
#pragma once

#include <boato/access.hpp>
#include <boato/peer.hpp>
#include <boato/result.hpp>

#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace boato {

struct BackupTotals {
  std::uint64_t topics = 0, events = 0, cursors = 0, queues = 0, messages = 0, rules = 0;
  std::uint64_t missing = 0;    // events and messages that no replica could supply
  std::uint64_t duplicate = 0;  // import_queue: the messages that an earlier import had put
};

// It is called often, on the calling thread. If it returns false, the call ends with Errc::closed.
using BackupProgress = std::function<bool(const BackupTotals&)>;

// Writes the declarations, events, cursors, queued messages and access rules into a folder. The backup
// appears whole or not at all, and replaces an earlier one. If it has `missing` events, an earlier one stays,
// and its own name ends in ".incomplete". Errors: no_quorum and timeout (they name the topic), not_allowed,
// conflict (a restore is unfinished), bad_config (the folder cannot be written).
[[nodiscard]] Result<BackupTotals> back_up(Peer& peer, const std::string& folder,
                                           const BackupProgress& progress = {});

struct RestoreOptions {
  // Names or patterns. If there is any, only these topics and queues are restored, and no access rule.
  std::vector<std::string> topics{}, queues{};
  std::optional<std::string> place{};  // replaces each placement that too few storage nodes match
  std::function<void(const std::string&)>
      on_warning{};  // gets a sentence for each difference from the backup
};

// Loads a backup from its folder or its file. The same call continues an interrupted restore. These errors
// come before any change: bad_config (the file is damaged), conflict (a topic is in use), no_such (a pattern
// selects nothing), not_allowed, too_large, disk_full, no_quorum. Later errors are those of Peer::topic and
// Topic::publish.
[[nodiscard]] Result<BackupTotals> restore(Peer& peer, const std::string& folder,
                                           const RestoreOptions& options, const BackupProgress& progress);
[[nodiscard]] Result<BackupTotals> restore(Peer& peer, const std::string& folder,
                                           const BackupProgress& progress = {});

// The ID that an event had before it was restored or imported: its attribute $origin, or else Event::id().
[[nodiscard]] EventId original_id(const Event& event);

struct BackupListing {
  struct Entry {
    std::string name;
    Contract contract;
    std::uint64_t count = 0, bytes = 0, cursors = 0;  // `count` is that of the events or messages
  };
  WallTime began{};  // the epoch in a file of release 0.3.0
  BackupTotals totals;
  std::vector<Entry> topics, queues;
  std::vector<AccessRule> rules;
};

// Verifies a whole backup, and lists its contents. It needs no peer. Errors: bad_config.
[[nodiscard]] Result<BackupListing> inspect_backup(const std::string& folder);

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
