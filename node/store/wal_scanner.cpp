// SPDX-License-Identifier: Apache-2.0
#include "node/store/wal_scanner.hpp"

#include "node/store/checksum.hpp"
#include "node/store/raw_file.hpp"
#include "overlay/base/bytes.hpp"

namespace boato {

std::optional<Bytes> WalScanner::next() {
  std::optional<Record> record;
  if (loaded_from_.segment == position_.segment && loaded_from_ <= position_)
    record = record_at(position_.offset - loaded_from_.offset);
  const auto is_next = [&] { return record && record->commit == commit_ + 1; };
  if (!is_next()) record = search();
  // A running peer may have completed the next record while the first search read the file.
  if (record && !is_next()) record = search();
  if (end_ == End::unreadable) return std::nullopt;
  if (!is_next()) {
    end_ = record ? End::damaged : End::whole;
    after_damage_ = record.value_or(Record{});
    return std::nullopt;
  }
  ++commit_;
  position_ = {record->position.segment, record->position.offset + record->size};
  const Bytes whole = Bytes{loaded_}.subspan(record->position.offset - loaded_from_.offset, record->size);
  last_record_.assign(whole.begin(), whole.end());
  return record->changes;
}

std::uint64_t WalScanner::skip_damage() {
  end_ = End::none;
  position_ = after_damage_.position;
  const std::uint64_t skipped = after_damage_.commit - 1 - commit_;
  commit_ += skipped;
  return skipped;
}

std::optional<WalScanner::Record> WalScanner::search() {
  load(position_);
  if (auto record = first_later_record()) return record;
  load({position_.segment + 1, 0});
  return first_later_record();
}

void WalScanner::load(WalPosition from) {
  loaded_from_ = from;
  loaded_.clear();
  const std::string path = folder_.file(from.segment);
  if (!RawFile::exists(path, folder_.vfs)) return;
  RawFile file{path, folder_.vfs, RawFile::Mode::read_only};
  loaded_.resize(std::max<std::uint64_t>(file.size(), from.offset) - from.offset);
  if (!file.is_open() || file.is_unreadable() || (!loaded_.empty() && !file.read(from.offset, loaded_)))
    end_ = End::unreadable;
}

std::optional<WalScanner::Record> WalScanner::first_later_record() {
  const std::string_view all = text(loaded_);
  for (std::size_t at = all.find(wal_magic); at != std::string_view::npos; at = all.find(wal_magic, at + 1))
    if (auto record = record_at(at); record && record->commit > commit_) return record;
  return std::nullopt;
}

std::optional<WalScanner::Record> WalScanner::record_at(std::size_t index) const {
  if (index >= loaded_.size()) return std::nullopt;
  const Bytes rest = Bytes{loaded_}.subspan(index);
  ByteReader in{rest};
  if (text(in.bytes(wal_magic.size())) != wal_magic) return std::nullopt;
  const std::uint64_t payloads = in.be<std::uint32_t>(), changes = in.be<std::uint32_t>();
  Record record;
  record.commit = in.be<std::uint64_t>();
  const std::uint64_t checked = wal_header_bytes + payloads + changes;
  if (checked + wal_checksum_bytes > rest.size()) return std::nullopt;
  record.position = WalPosition::at(loaded_from_.location() + index);
  if (get_be<std::uint64_t>(&rest[checked]) != checksum64(rest.first(checked), record.position.location()))
    return std::nullopt;
  record.size = static_cast<std::uint32_t>(checked + wal_checksum_bytes);
  record.changes = rest.subspan(wal_header_bytes + payloads, changes);
  return record;
}

}  // namespace boato
