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

  // Errors: closed, if the caller wants to stop.
  [[nodiscard]] Result<void> report() const;
};

// The declared topics and queues, once the peer knows those of its overlay. Errors: timeout, not_allowed.
[[nodiscard]] Result<std::vector<Declaration>> declarations_of(Peer& peer);
[[nodiscard]] inline bool is_queue(const Declaration& declaration) {
  return declaration.name.starts_with(queue_topics);
}
// Whether its events can be read again.
[[nodiscard]] bool has_history(const Contract& contract);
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
