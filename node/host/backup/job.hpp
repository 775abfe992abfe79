// SPDX-License-Identifier: Apache-2.0
// What the steps of one backup, restore, export or import share.
#pragma once

#include <boato/backup.hpp>

#include "node/host/backup/backup_file.hpp"
#include "overlay/base/system_topics.hpp"

#include <deque>
#include <optional>
#include <vector>

namespace boato::backup {

// A step fails if it makes no progress for so long.
inline constexpr Duration stall_max = std::chrono::seconds{30};

struct Job {
  Peer& peer;
  BackupProgress progress;
  BackupTotals totals{};
  const FileWriter* output = nullptr;
  Duration replica_patience = stall_max;  // What is left of the time that a restore waits for slow replicas.

  // Errors: closed, if the caller wants to stop; those of the output.
  [[nodiscard]] Result<void> report() const;
};

// All declared topics and queues of the overlay. Errors: no_quorum, timeout, not_allowed.
[[nodiscard]] Result<std::vector<Declaration>> declarations_of(Peer& peer);
// It asks no other peer.
[[nodiscard]] std::optional<Declaration> declaration_of(Peer& peer, std::string_view name);
[[nodiscard]] bool was_removed(Peer& peer, const Declaration& declaration);
[[nodiscard]] inline bool is_queue(const Declaration& declaration) {
  return declaration.name.starts_with(queue_topics);
}
// Whether its events can be read again.
[[nodiscard]] bool has_history(const Contract& contract);
// Passes on the retained events and their gaps.
[[nodiscard]] Result<void> scan_topic(Peer& peer, const Declaration& topic,
                                      const std::function<Result<void>(const Item&)>& on_item,
                                      std::uint64_t first_number = 1, std::uint64_t* purged = nullptr);
[[nodiscard]] Result<LogBounds> bounds_of(Peer& peer, std::string_view topic);
// The same error with the topic's name in front.
[[nodiscard]] Error error_in(std::string_view topic, const Error& error);

// Bounds the events that await their receipts.
class ReceiptWindow {
 public:
  [[nodiscard]] Result<void> add(Result<Publication> sent);
  [[nodiscard]] Result<void> drain() { return shrink_to(0); }

 private:
  [[nodiscard]] Result<void> shrink_to(std::size_t size);

  std::deque<Publication> open_;
};

}  // namespace boato::backup
