// SPDX-License-Identifier: Apache-2.0
// Tells whether a thread publishes at a low rate. Such a thread sends its events itself. A thread that
// publishes without pauses leaves them to the loop, which batches them.
#pragma once

#include <cstdint>

namespace boato {

class LoneEvents {
 public:
  [[nodiscard]] static LoneEvents& of_this_thread() {
    thread_local LoneEvents events;
    return events;
  }

  // Call it for each event. It is true after three pauses in a row, and then while the thread has any time to
  // spare. Now and then one event goes to the loop: the next gap shows whether the thread is busy with other
  // work.
  [[nodiscard]] bool is_lone(std::uint64_t now_us) {
    const bool paused = now_us - last_us_ >= (pauses_ >= pauses_needed ? spare_us : pause_us);
    last_us_ = now_us;
    if (pauses_ >= pauses_needed && (!paused || pauses_ == probe_at))
      pauses_ = pauses_needed - 1;  // one pause is enough to continue
    else
      pauses_ = paused ? pauses_ + 1 : 0;
    return pauses_ >= pauses_needed;
  }
  // The thread has more events at hand, so the time that it spends on them is no pause.
  void expect_more() { pauses_ = 0; }
  // Call it after a lone event has left. The time that sending took does not count as a pause.
  void on_sent(std::uint64_t now_us) { last_us_ = now_us; }

 private:
  static constexpr std::uint64_t pause_us = 50, spare_us = 3, pauses_needed = 3, probe_at = 512;
  std::uint64_t last_us_ = 0, pauses_ = 0;
};

}  // namespace boato
