// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "node/util/file_handle.hpp"

#include <sys/mman.h>

#include <string>
#include <string_view>

namespace boato {

// A file that has a path but no place on a disk.
class MemoryFile {
 public:
  explicit MemoryFile(std::string_view content) { write_all(file_.get(), content); }
  [[nodiscard]] std::string path() const { return "/proc/self/fd/" + std::to_string(file_.get()); }

 private:
  FileHandle file_{::memfd_create("fuzz", MFD_CLOEXEC)};
};

}  // namespace boato
