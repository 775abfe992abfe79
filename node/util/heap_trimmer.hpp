// SPDX-License-Identifier: Apache-2.0
// Returns freed memory to the kernel while the process is quiet. glibc keeps the free pages inside its heaps,
// so resident memory would otherwise stay at the sum of each thread's largest burst.
#pragma once

#include <malloc.h>

#include <chrono>
#include <ctime>
#include <utility>

namespace boato {

class HeapTrimmer {
 public:
  // Call it periodically. A busy process would use the pages again at once, so it keeps them.
  void on_period(std::chrono::duration<double> elapsed, std::clock_t processor_time = std::clock()) {
    const std::clock_t used = processor_time - std::exchange(processor_time_, processor_time);
    if (static_cast<double>(used) / CLOCKS_PER_SEC > quiet_share_ * elapsed.count()) return;
#ifdef __GLIBC__
    ::malloc_trim(0);
#endif
  }

 private:
  static constexpr double quiet_share_ = 0.1;  // of one core

  std::clock_t processor_time_ = 0;
};

}  // namespace boato
