// SPDX-License-Identifier: Apache-2.0
// The answers to one client that come from the peer's delivery thread. It outlives the client's session if
// answers are still due.
#pragma once

#include "node/util/file_handle.hpp"

#include <sys/eventfd.h>

#include <cstdint>
#include <mutex>
#include <string>
#include <string_view>

namespace boato {

// One line of the control protocol. `item` is JSON, or empty.
[[nodiscard]] inline std::string envelope(std::int64_t id, std::string_view item, bool done) {
  std::string line = "{\"id\":" + std::to_string(id);
  if (done) line += ",\"done\":true";
  if (!item.empty()) (line += ",\"item\":") += item;
  return line += "}\n";
}

struct Mailbox {
  std::mutex mutex;
  std::string lines;  // guarded by mutex
  FileHandle wake;    // readable while there are lines

  void put(std::string_view answer) {
    const std::lock_guard lock{mutex};
    if (lines.empty()) ::eventfd_write(wake.get(), 1);
    lines += answer;
  }
};

}  // namespace boato
