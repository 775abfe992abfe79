// SPDX-License-Identifier: Apache-2.0
// Any bytes as an export file, also behind a valid magic line: the reader accepts them or names a cause.
#include "node/host/storage/topic_file.hpp"
#include "tests/fuzz/memory_file.hpp"

#include <cstdint>
#include <cstdlib>
#include <string>

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  using namespace boato;
  const std::string input{reinterpret_cast<const char*>(data), size};
  const MemoryFile file{input.starts_with("boato") || size % 8 == 0 ? input : "boato-topic-1\n" + input};
  const auto head = read_topic_file(*InputFile::open(TransferKind::topic, file.path()),
                                    [](const wire::BatchView&) { return Result<void>{}; });
  if (!head && head.error().detail.empty()) std::abort();
  return 0;
}
