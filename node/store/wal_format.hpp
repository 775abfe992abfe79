// SPDX-License-Identifier: Apache-2.0
// The write-ahead log of the store: segment files of records, one record for each commit.
//
//   record = "bwal" | payloads size u32 | changes size u32 | commit u64 | payloads | changes | checksum u64
//
// Integers are big-endian. The checksum is XXH3-64 of the bytes before it. Its seed is the record's location,
// so a record that is part of a payload does not pass. Zeros may follow the last record of a segment.
#pragma once

#include "overlay/base/strong.hpp"

#include <compare>
#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>

namespace boato {

inline constexpr std::string_view wal_magic = "bwal";
inline constexpr std::size_t wal_header_bytes = 20, wal_checksum_bytes = 8;

struct WalPosition {
  std::uint32_t segment = 1;
  std::uint32_t offset = 0;

  // The position as the database stores it.
  [[nodiscard]] std::uint64_t location() const { return std::uint64_t{segment} << 32 | offset; }
  [[nodiscard]] static WalPosition at(std::uint64_t location) {
    return {static_cast<std::uint32_t>(location >> 32), static_cast<std::uint32_t>(location)};
  }
  auto operator<=>(const WalPosition&) const = default;
};

inline constexpr const char* wal_file_prefix = "events.log-";

// Where the files of a store are.
struct WalFolder {
  std::string path;
  const char* vfs = nullptr;

  [[nodiscard]] std::string file(std::uint64_t segment) const {
    return path + '/' + wal_file_prefix + std::to_string(segment);
  }
};

}  // namespace boato
