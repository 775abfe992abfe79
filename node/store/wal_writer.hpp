// SPDX-License-Identifier: Apache-2.0
// Appends records to the write-ahead log. Each record costs one write and one sync.
#pragma once

#include "node/store/raw_file.hpp"
#include "node/store/sqlite.hpp"
#include "node/store/wal_format.hpp"

#include <optional>
#include <vector>

namespace boato {

class WalWriter {
 public:
  explicit WalWriter(WalFolder folder) : folder_{std::move(folder)} {}

  // The next record is the first of this segment. A file of that name is emptied.
  void start_segment(std::uint32_t segment);
  [[nodiscard]] WalPosition end() const { return end_; }

  // Adds bytes to the next record, and returns their location.
  [[nodiscard]] std::uint64_t add_payload(Bytes payload);
  void discard_payloads();
  // Writes and syncs the record. After the trouble `full` or `scarce`, the log is unchanged.
  [[nodiscard]] Trouble append(std::uint64_t commit, Bytes changes);
  [[nodiscard]] const std::string& why() const { return why_; }

 private:
  [[nodiscard]] Trouble open();
  [[nodiscard]] Trouble write();
  [[nodiscard]] Trouble failure(Trouble trouble, const char* what);
  [[nodiscard]] bool extend_with_zeros(std::uint64_t from);

  const WalFolder folder_;
  std::optional<RawFile> file_;
  WalPosition end_;
  std::uint64_t file_bytes_ = 0;
  std::vector<std::byte> record_ = std::vector<std::byte>(wal_header_bytes);
  std::string why_;
};

}  // namespace boato
