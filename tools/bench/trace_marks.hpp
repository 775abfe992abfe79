// SPDX-License-Identifier: Apache-2.0
// The start and the end of one event, for tools/bench/trace.
#pragma once

#include <cstdint>

namespace bench {

// Only the preloaded library of trace_calls.cpp defines it.
extern "C" [[gnu::weak]] void bench_trace_event(bool has_ended, std::uint64_t number);

inline void trace_start(std::uint64_t number) {
  if (bench_trace_event) bench_trace_event(false, number);
}
inline void trace_end(std::uint64_t number) {
  if (bench_trace_event) bench_trace_event(true, number);
}

}  // namespace bench
