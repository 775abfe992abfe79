// SPDX-License-Identifier: Apache-2.0
// Any bytes as the events of `filter check`: they are refused with a cause, or a predicate can test each.
#include "node/format/event_reader.hpp"
#include "overlay/interest/predicate.hpp"
#include "tests/fuzz/memory_file.hpp"

#include <cstdint>
#include <cstdlib>

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  using namespace boato;
  static const auto predicate =
      Predicate::parse("a + 1 > $seq OR b LIKE 'x%' OR $payload.p.q = 1 OR $key = $topic");
  const MemoryFile file{{reinterpret_cast<const char*>(data), size}};
  const auto read =
      read_events(file.path(), [](ReadEvent& event) { static_cast<void>(predicate->test(event.subject())); });
  if (!read && read.error().detail.empty()) std::abort();
  return 0;
}
