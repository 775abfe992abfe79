// SPDX-License-Identifier: Apache-2.0
// Gives the free pages of the database back to the file system, in steps that delay a commit only briefly.
// Pages that new events reuse soon stay in the file, because moving them would cost more than it frees.
#pragma once

#include "node/store/sqlite.hpp"

#include <chrono>
#include <cstdint>
#include <optional>

namespace boato {

class FileShrinker {
 public:
  using Clock = std::chrono::steady_clock;

  explicit FileShrinker(Database& db) : db_{db} {}

  void on_freed(std::uint64_t bytes) { freed_ += bytes; }
  // Nothing will reuse the pages of a deleted log.
  void on_log_deleted() { shrinking_ = true; }

  // Takes a step if one is due. Call it between transactions. Returns true if it has written to the database,
  // or has failed to. The next checkpoint truncates the file.
  bool step(Clock::time_point now);
  // The next step is due at once.
  [[nodiscard]] bool shrinking() const { return shrinking_; }
  // A step will be due unless the free pages are reused.
  [[nodiscard]] bool watching() const { return sparse_since_.has_value(); }
  // Gives the space of SQLite's own log back, unless a reader uses it.
  void truncate_wal();

 private:
  static constexpr std::uint64_t free_least = std::uint64_t{2} << 20;

  [[nodiscard]] std::uint64_t file_bytes();
  void watch(Clock::time_point now);
  bool rebuild();

  Database& db_;
  std::uint64_t freed_ = free_least;  // since the last look; an earlier process may have left free pages
  std::optional<Clock::time_point> sparse_since_;
  bool shrinking_ = false;
};

}  // namespace boato
