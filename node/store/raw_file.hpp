// SPDX-License-Identifier: Apache-2.0
// A small file beside the database, through the same VFS: what tests do to the disk under SQLite happens to
// it too.
#pragma once

#include "overlay/base/strong.hpp"

#include <cstddef>
#include <cstdint>
#include <memory>
#include <span>
#include <string>

namespace boato {

class RawFile {
 public:
  enum class Mode : std::uint8_t { read_write, read_only };
  RawFile(const std::string& path, const char* vfs, Mode mode);
  // It is also true if the file system cannot tell.
  [[nodiscard]] static bool exists(const std::string& path, const char* vfs);
  // True: the file does not exist any more, even after a power cut.
  static bool remove(const std::string& path, const char* vfs);

  // Makes the names of new files durable. SQLite syncs a folder too, but ignores the result.
  [[nodiscard]] static bool sync_folder(const std::string& folder, const char* vfs);

  [[nodiscard]] bool is_open() const { return file_ != nullptr; }
  // False: less is there, or it cannot be read.
  bool read(std::uint64_t offset, std::span<std::byte> out);
  bool write(std::uint64_t offset, Bytes bytes);
  // Grows the file to `size` with blocks that the device has really assigned.
  bool allocate(std::uint64_t size);
  bool truncate(std::uint64_t size);
  bool sync();
  // Writes the file again, and syncs it. Linux marks pages clean when their sync fails, so a read can return
  // bytes that no later sync would write.
  bool rewrite();
  [[nodiscard]] std::uint64_t size();
  // A read, or a question for the size, has met an error.
  [[nodiscard]] bool is_unreadable() const { return is_unreadable_; }
  // Whether the last write failed because the device is full.
  [[nodiscard]] bool out_of_space() const { return out_of_space_; }

 private:
  struct Open;
  struct Close {
    void operator()(Open* open) const;
  };
  std::unique_ptr<Open, Close> file_;
  bool out_of_space_ = false, is_unreadable_ = false;
};

}  // namespace boato
