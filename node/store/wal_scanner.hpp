// SPDX-License-Identifier: Apache-2.0
// Reads the records of the write-ahead log in order. Each record was synced before the next one was written.
// A bad record is therefore an interrupted write if it is the last, and damage if a later one exists.
#pragma once

#include "node/store/wal_format.hpp"

#include <optional>
#include <vector>

namespace boato {

class WalScanner {
 public:
  enum class End : std::uint8_t { none, whole, damaged, unreadable };

  // `commit` is that of the last record before `from`.
  WalScanner(WalFolder folder, WalPosition from, std::uint64_t commit)
      : folder_{std::move(folder)}, position_{from}, commit_{commit} {}

  // The changes of the next commit. They are valid until the next call. Nothing: end() says why.
  [[nodiscard]] std::optional<Bytes> next();
  [[nodiscard]] End end() const { return end_; }
  // After the end `damaged`, continues with the next intact record. Returns how many commits it skips.
  std::uint64_t skip_damage();

  [[nodiscard]] WalPosition position() const { return position_; }  // behind the last record
  [[nodiscard]] Bytes last_record() const { return last_record_; }
  [[nodiscard]] std::uint64_t commit() const { return commit_; }

 private:
  struct Record {
    WalPosition position;
    std::uint32_t size = 0;
    std::uint64_t commit = 0;
    Bytes changes;
  };

  void load(WalPosition from);
  [[nodiscard]] std::optional<Record> record_at(std::size_t index) const;
  [[nodiscard]] std::optional<Record> first_later_record();
  [[nodiscard]] std::optional<Record> search();

  const WalFolder folder_;
  WalPosition position_;
  std::uint64_t commit_;
  End end_ = End::none;
  WalPosition loaded_from_{0, 0};
  std::vector<std::byte> loaded_;  // up to the end of that segment
  Record after_damage_;
  std::vector<std::byte> last_record_;
};

}  // namespace boato
