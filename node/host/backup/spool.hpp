// SPDX-License-Identifier: Apache-2.0
// A file without a name for bytes that may be needed again soon. All errors are bad_config.
#pragma once

#include <boato/result.hpp>

#include "node/util/file_handle.hpp"
#include "overlay/base/crypto.hpp"

#include <string>

namespace boato::backup {

class Spool {
 public:
  explicit Spool(FileHandle file);

  // Returns the offset of the new entry. The first one is 0.
  [[nodiscard]] Result<std::uint64_t> add(Bytes entry);
  // Moves the offset to the next entry. The view holds until the next call.
  [[nodiscard]] Result<Bytes> read(std::uint64_t& offset);
  [[nodiscard]] std::uint64_t size() const { return written_ + waiting_.size(); }
  void clear();

 private:
  [[nodiscard]] bool flush();
  [[nodiscard]] bool load(std::uint64_t& offset, std::size_t count);
  [[nodiscard]] Digest checksum(Bytes entry) const;

  FileHandle file_;
  Digest key_;  // A client may own the file, so each entry has a keyed checksum.
  std::uint64_t written_ = 0;
  std::string waiting_, loaded_;
};

}  // namespace boato::backup
