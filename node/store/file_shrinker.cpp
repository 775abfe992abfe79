// SPDX-License-Identifier: Apache-2.0
#include "node/store/file_shrinker.hpp"

namespace boato {
namespace {

constexpr auto shrink_after = std::chrono::seconds{3};
// A rebuild holds a copy of the used pages in memory, and blocks all commits.
constexpr std::uint64_t rebuild_bytes_max = std::uint64_t{32} << 20;

}  // namespace

std::uint64_t FileShrinker::file_bytes() {
  return static_cast<std::uint64_t>(db_.number("PRAGMA page_count") * db_.number("PRAGMA page_size"));
}

void FileShrinker::watch(Clock::time_point now) {
  if (freed_ < free_least && !sparse_since_) return;
  freed_ = 0;
  const std::uint64_t free = db_.free_bytes();
  if (free < free_least || free < file_bytes() / 8) return sparse_since_.reset();
  if (!sparse_since_) sparse_since_ = now;
  shrinking_ = now - *sparse_since_ >= shrink_after;
}

bool FileShrinker::step(Clock::time_point now) {
  if (!shrinking_) watch(now);
  if (!shrinking_) return db_.trouble() != Trouble::none;
  sparse_since_.reset();
  shrinking_ = false;
  if (db_.number("PRAGMA auto_vacuum") == 0) return rebuild();
  const std::uint64_t before = db_.free_bytes();
  if (!db_.run("PRAGMA incremental_vacuum(1024)")) return true;
  const std::uint64_t left = db_.free_bytes();
  shrinking_ = left > 0 && left < before;
  return true;
}

void FileShrinker::truncate_wal() {
  const std::string timeout = std::to_string(db_.number("PRAGMA busy_timeout"));
  db_.run("PRAGMA busy_timeout=0; PRAGMA wal_checkpoint(TRUNCATE)");
  db_.run(("PRAGMA busy_timeout=" + timeout).c_str());
}

// A database from before release 0.3.0 has no page map, and only a rebuild adds one.
bool FileShrinker::rebuild() {
  const std::uint64_t free = db_.free_bytes();
  if (free < free_least || file_bytes() - free > rebuild_bytes_max) return db_.trouble() != Trouble::none;
  db_.run("PRAGMA auto_vacuum=INCREMENTAL; VACUUM");
  return true;
}

}  // namespace boato
