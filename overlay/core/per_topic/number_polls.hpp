// SPDX-License-Identifier: Apache-2.0
// The state of one topic for NumberPoller and NumberServer.
#pragma once

#include "overlay/multicast/start/start_server.hpp"

#include <map>
#include <vector>

namespace boato {

// At a filtering member.
struct NumberPoll {
  enum class Mode : std::uint8_t {
    off,  // The member gets every announcement.
    on,
    ending,  // It gets them again, and still lacks the last answer.
  };
  // So many announcements in a row without an event make polling worth two roster entries.
  static constexpr unsigned idle_least = 8;
  // It is well below the time for which a voter caches an announcement.
  static constexpr Duration interval = std::chrono::seconds{15};

  void on_announcement(Time now) {
    if (now - std::exchange(announced_at, now) > interval / 2) idle = 0;
    if (mode == Mode::off && ++idle >= idle_least) due = now;
  }
  void on_event(Time now) {
    idle = 0;
    if (answer_by == never) review(now);
  }
  void review(Time now) {
    if (mode == Mode::on) due = now;
  }

  Mode mode = Mode::off;
  unsigned idle = 0;
  LinkId voter;
  StartMark seen;  // the newest number that an answer has named
  Time announced_at{}, progress_at{};
  Time answer_by = never;  // A request for the next number is open.
  Time due = never;
};

// At a voter: a request whose number has not been announced yet.
struct WaitingPoll {
  StartMark awaited;
  std::vector<std::byte> frontiers;
};

}  // namespace boato
