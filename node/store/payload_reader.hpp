// SPDX-License-Identifier: Apache-2.0
// Reads the bytes of a batch. The column `bytes` of its row holds them, or their location in the write-ahead
// log. The caller checks the digest.
#pragma once

#include "node/store/raw_file.hpp"
#include "node/store/sqlite.hpp"
#include "node/store/wal_format.hpp"

#include <optional>
#include <vector>

namespace boato {

class PayloadReader {
 public:
  explicit PayloadReader(WalFolder folder) : folder_{std::move(folder)} {}

  // The result is empty if the bytes are lost. Nothing: their file exists, but cannot be opened now.
  [[nodiscard]] std::optional<std::vector<std::byte>> read(const Statement& row, int column,
                                                           std::uint64_t size);
  // An open file would keep the space of a deleted segment.
  void close() { file_.reset(); }

 private:
  const WalFolder folder_;
  std::optional<RawFile> file_;
  std::uint32_t segment_ = 0;
};

}  // namespace boato
