// SPDX-License-Identifier: Apache-2.0
// A file that holds room on the device back for what must be written even when it is full.
#pragma once

#include "node/store/raw_file.hpp"

#include <cstdint>
#include <string>

namespace boato {

class Reserve {
 public:
  Reserve(const std::string& path, const char* vfs, std::uint64_t bytes)
      : file_{path, vfs, RawFile::Mode::read_write}, bytes_{bytes} {}

  // Allocates the file anew, because a copy of it may be sparse. It holds all of its size or nothing.
  void take() {
    let_go();
    held_ = file_.allocate(bytes_);
    if (!held_) let_go();
  }
  void let_go() {
    file_.truncate(0);
    held_ = bytes_ == 0;
  }
  [[nodiscard]] bool held() const { return held_; }

 private:
  RawFile file_;
  std::uint64_t bytes_;
  bool held_ = file_.size() >= bytes_;
};

}  // namespace boato
