// SPDX-License-Identifier: Apache-2.0
// The mark: a small file beside the database that says how many commits the store has had. A log that
// has lost its end reads like an older one. A store behind its mark has lost something.
//
//   slot (64 bytes, at 0 and at 4096; writes go to one slot until it is synced, so the other always stands):
//   | "boatomrk" | incarnation u64 | commit u64 | arrivals u64 | BLAKE2b-256 of the 32 bytes before |
//
// It is written after each commit and synced within a second, so it is never ahead of what the device has
// acknowledged. The other voters remember what this one answered for since the last sync.
#pragma once

#include "node/store/raw_file.hpp"

#include <cstdint>
#include <optional>
#include <string>

namespace boato {

struct MarkSlot {
  std::uint64_t incarnation = 0;
  std::uint64_t commit = 0;
  std::uint64_t arrivals = 0;  // places given: how far a rescue has to look
};

class MarkFile {
 public:
  // Opens or makes it. False from is_open(): it cannot be.
  MarkFile(const std::string& path, const char* vfs) : file_{path, vfs, RawFile::Mode::read_write} {}

  // The newer of the slots that check.
  [[nodiscard]] std::optional<MarkSlot> read();
  bool write(const MarkSlot& slot);
  bool sync();
  [[nodiscard]] unsigned unsynced() const { return unsynced_; }  // writes since the last sync
  [[nodiscard]] bool out_of_space() const { return file_.out_of_space(); }
  [[nodiscard]] bool is_unreadable() const { return file_.is_unreadable(); }
  [[nodiscard]] bool is_open() const { return file_.is_open(); }

 private:
  RawFile file_;
  unsigned unsynced_ = 0;
  std::uint64_t slot_ = 0;  // the one that is written next
};

// Of a mark file that is only looked at.
[[nodiscard]] std::optional<MarkSlot> read_mark(RawFile& file);

}  // namespace boato
