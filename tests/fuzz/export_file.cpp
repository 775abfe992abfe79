// SPDX-License-Identifier: Apache-2.0
// Any bytes as an export file, also behind a valid magic line: the reader accepts them or names a cause.
#include "node/host/storage/topic_file.hpp"
#include "node/util/file_handle.hpp"

#include <sys/mman.h>

#include <cstdint>
#include <cstdlib>
#include <string>

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  using namespace boato;
  const FileHandle file{::memfd_create("export", MFD_CLOEXEC)};
  if (size % 8 != 0) write_all(file.get(), "boato-topic-1\n");
  write_all(file.get(), {reinterpret_cast<const char*>(data), size});
  const auto head = read_topic_file("/proc/self/fd/" + std::to_string(file.get()),
                                    [](const wire::BatchView&) { return Result<void>{}; });
  if (!head && head.error().detail.empty()) std::abort();
  return 0;
}
