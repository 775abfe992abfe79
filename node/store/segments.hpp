// SPDX-License-Identifier: Apache-2.0
// Knows how much of each segment of the write-ahead log is still in use, and frees segments. A segment that
// has lost a quarter is evacuated: its batches move into the database. Its file is deleted after the next
// complete checkpoint, because then neither a replay nor a reader's snapshot needs it.
#pragma once

#include "node/store/logged_database.hpp"
#include "node/store/payload_reader.hpp"
#include "node/store/rows.hpp"

#include <chrono>
#include <functional>
#include <map>
#include <set>

namespace boato {

struct SegmentLimits {
  std::uint64_t bytes_max = std::uint64_t{32} << 20;
  // Retention often frees the rest of a segment soon, which makes the copy unnecessary.
  std::chrono::milliseconds evacuate_after{3000};
};

class Segments {
 public:
  using Clock = std::chrono::steady_clock;
  // A smaller batch is copied into the database, where it needs no overflow page.
  static constexpr std::size_t payload_bytes_least = 2048;

  Segments(Database& db, LoggedDatabase& logged, WalFolder folder, const SegmentLimits& limits)
      : db_{db}, logged_{logged}, folder_{folder}, payloads_{std::move(folder)}, limits_{limits} {}

  // Returns what has been lost, if anything.
  [[nodiscard]] std::optional<std::string> load();
  [[nodiscard]] static std::optional<std::string> verify(Database& db, const WalFolder& folder);

  // Adds a batch to the next record, and returns its location.
  [[nodiscard]] std::uint64_t store(RowId at, Bytes payload);
  void on_freed(RowId at, std::uint64_t size);
  // Adds the changed rows to the next record.
  void save();

  // Starts a new segment if the current one is full or mostly unused. Call it between commits.
  bool rotate();
  [[nodiscard]] bool wants_rotation() const;
  // Evacuates a part of a segment if one is due. Call it inside a commit.
  // A batch that fails `is_intact` stays, and so does its segment.
  using Verify = std::function<bool(RowId at, Bytes payload)>;
  void evacuate(Clock::time_point now, const Verify& is_intact);
  [[nodiscard]] bool wants_evacuation(Clock::time_point now) const { return due(now).has_value(); }
  // A segment will be evacuated or deleted without another commit.
  [[nodiscard]] bool has_garbage() const { return !sparse_.empty() || !evacuated_.empty(); }
  [[nodiscard]] bool wants_checkpoint() const { return !evacuated_.empty(); }
  void on_complete_checkpoint();

 private:
  struct Row {
    RowId first = 0, last = 0;  // the places of its batches; 0 if it has none
    std::uint64_t size = 0;     // of its file, at least
    std::uint64_t used = 0;     // an estimate, which decides only when the segment is evacuated
  };
  [[nodiscard]] static std::uint64_t check(std::uint64_t segment, const Row& row);
  [[nodiscard]] static std::optional<std::string> read(Database& db, const WalFolder& folder,
                                                       std::map<std::uint32_t, Row>& rows);
  [[nodiscard]] std::uint32_t current() const { return logged_.wal().end().segment; }
  [[nodiscard]] std::optional<std::uint32_t> due(Clock::time_point now) const;
  void note_use(std::uint32_t segment);
  enum class Moved : std::uint8_t { some, all_readable, all };
  [[nodiscard]] Moved move_batches(Row& row, const Verify& is_intact);

  Database& db_;
  LoggedDatabase& logged_;
  const WalFolder folder_;
  PayloadReader payloads_;
  const SegmentLimits limits_;
  std::map<std::uint32_t, Row> rows_;
  std::map<RowId, std::uint32_t> by_last_;
  std::map<std::uint32_t, Clock::time_point> sparse_;  // when each is due
  std::set<std::uint32_t> changed_;
  std::vector<std::uint32_t> evacuated_;
};

}  // namespace boato
