// SPDX-License-Identifier: Apache-2.0
#include "node/store/segments.hpp"

namespace boato {
namespace {

constexpr std::uint64_t evacuated_at_once_bytes = std::uint64_t{2} << 20;
constexpr std::uint64_t sparse_rotation_bytes = std::uint64_t{2} << 20;

}  // namespace

std::uint64_t Segments::check(std::uint64_t segment, const Row& row) {
  return RowCheck{"segments"}.add(segment).add(row.first).add(row.last).add(row.size).add(row.used).value();
}

std::optional<std::string> Segments::read(Database& db, const WalFolder& folder,
                                          std::map<std::uint32_t, Row>& rows) {
  Statement all{db, "SELECT * FROM segments"};
  for (bool found = all.first(); found; found = all.next()) {
    const Row row{all.u64(1), all.u64(2), all.u64(3), all.u64(4)};
    if (check(all.u64(0), row) != all.u64(5)) return "rows of its write-ahead log's segments are corrupt";
    const std::string path = folder.file(all.u64(0));
    if (RawFile file{path, folder.vfs, RawFile::Mode::read_only}; row.used > 0 && file.size() < row.size) {
      if (file.is_unreadable() || (!file.is_open() && RawFile::exists(path, folder.vfs)))
        db.fail(Trouble::failed, path + " cannot be read");
      return path + " is missing or has lost its end";
    }
    rows.emplace(static_cast<std::uint32_t>(all.u64(0)), row);
  }
  return std::nullopt;
}

std::optional<std::string> Segments::verify(Database& db, const WalFolder& folder) {
  std::map<std::uint32_t, Row> rows;
  return read(db, folder, rows);
}

std::optional<std::string> Segments::load() {
  rows_.clear();
  by_last_.clear();
  sparse_.clear();
  changed_.clear();
  evacuated_.clear();
  auto wrong = read(db_, folder_, rows_);
  for (const auto& [segment, row] : rows_) {
    if (row.last > 0) by_last_.emplace(row.last, segment);
    note_use(segment);
  }
  return wrong;
}

std::uint64_t Segments::store(RowId at, Bytes payload) {
  const std::uint64_t location = logged_.wal().add_payload(payload);
  Row& row = rows_[current()];
  if (row.first == 0) row.first = at;
  by_last_.erase(std::exchange(row.last, at));
  by_last_.emplace(at, current());
  row.size = WalPosition::at(location).offset + payload.size();
  row.used += payload.size();
  changed_.insert(current());
  return location;
}

void Segments::on_freed(RowId at, std::uint64_t size) {
  const auto found = by_last_.lower_bound(at);
  if (size < payload_bytes_least || found == by_last_.end()) return;
  Row& row = rows_.at(found->second);
  if (at < row.first) return;
  row.used -= std::min(row.used, size);
  changed_.insert(found->second);
  note_use(found->second);
}

void Segments::note_use(std::uint32_t segment) {
  const Row& row = rows_.at(segment);
  if (segment == current()) return;
  if (row.used == 0)
    sparse_[segment] = {};
  else if (row.used < row.size - row.size / 4)
    sparse_[segment] = Clock::now() + limits_.evacuate_after;
}

void Segments::save() {
  if (rows_.try_emplace(current()).second) changed_.insert(current());
  for (const std::uint32_t segment : std::exchange(changed_, {})) {
    if (const auto at = rows_.find(segment); at != rows_.end()) {
      const Row& row = at->second;
      logged_.changes().add(Change::save_segment, segment, row.first, row.last, row.size, row.used,
                            check(segment, row));
    } else {
      logged_.changes().add(Change::drop_segment, segment);
    }
  }
}

bool Segments::wants_rotation() const {
  const std::uint64_t size = logged_.wal().end().offset;
  const auto row = rows_.find(current());
  return row != rows_.end() &&
         (size >= limits_.bytes_max || (size >= sparse_rotation_bytes && row->second.used < size / 2));
}

bool Segments::rotate() {
  if (!wants_rotation()) return false;
  const WalPosition end = logged_.wal().end();
  rows_.at(end.segment).size = end.offset;
  changed_.insert(end.segment);
  logged_.wal().start_segment(end.segment + 1);
  note_use(end.segment);
  return true;
}

std::optional<std::uint32_t> Segments::due(Clock::time_point now) const {
  for (const auto& [segment, time] : sparse_)
    if (time <= now) return segment;
  return std::nullopt;
}

void Segments::evacuate(Clock::time_point now, const Verify& is_intact) {
  const auto segment = due(now);
  if (!segment) return;
  Row& row = rows_.at(*segment);
  changed_.insert(*segment);
  const Moved moved = move_batches(row, is_intact);
  payloads_.close();
  if (moved == Moved::all_readable)
    sparse_[*segment] = now + std::max<Clock::duration>(limits_.evacuate_after, std::chrono::seconds{1});
  if (moved != Moved::all || db_.trouble() != Trouble::none) return;
  by_last_.erase(row.last);
  row = {};
  sparse_.erase(*segment);
  evacuated_.push_back(*segment);
}

// The table decides what is moved, so a wrong estimate loses nothing.
Segments::Moved Segments::move_batches(Row& row, const Verify& is_intact) {
  logged_.changes().apply();
  Statement batches{
      db_, "SELECT at, size, bytes FROM events WHERE at >= ?1 AND at <= ?2 AND typeof(bytes) = 'integer'"};
  std::vector<std::pair<RowId, std::vector<std::byte>>> copies;
  std::uint64_t bytes = 0;
  Moved moved = Moved::all;
  for (bool found = batches.first(row.first, row.last); found && bytes < evacuated_at_once_bytes;
       found = batches.next()) {
    auto payload = payloads_.read(batches, 2, batches.u64(1));
    if (!payload || !is_intact(batches.u64(0), *payload)) {
      moved = Moved::all_readable;
      continue;
    }
    if (moved == Moved::all) row.first = batches.u64(0) + 1;
    bytes += copies.emplace_back(batches.u64(0), std::move(*payload)).second.size();
  }
  batches.end();
  for (const auto& [at, payload] : copies) logged_.changes().add(Change::set_event_bytes, at, Bytes{payload});
  row.used -= std::min(row.used, bytes);
  return bytes < evacuated_at_once_bytes ? moved : Moved::some;
}

// The row of a deleted segment goes with the next commit.
void Segments::on_complete_checkpoint() {
  for (const std::uint32_t segment : std::exchange(evacuated_, {})) {
    if (!RawFile::remove(folder_.file(segment), folder_.vfs)) continue;  // the next start tries again
    rows_.erase(segment);
    changed_.insert(segment);
  }
}

}  // namespace boato
