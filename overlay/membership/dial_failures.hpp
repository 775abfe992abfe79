// SPDX-License-Identifier: Apache-2.0
// Remembers the peers whose dials keep failing.
#pragma once

#include "overlay/base/strong.hpp"

#include <algorithm>
#include <vector>

namespace boato {

class DialFailures {
 public:
  void on_dial_failed(Time now, const PeerId& peer) {
    std::erase_if(runs_, [&](const Run& run) { return now - run.last > forgotten_after; });
    if (const auto at = std::ranges::find(runs_, peer, &Run::peer); at != runs_.end())
      at->last = now;
    else if (runs_.size() < runs_max)
      runs_.push_back({peer, now, now});
  }
  void on_link_up(const PeerId& peer) {
    std::erase_if(runs_, [&](const Run& run) { return run.peer == peer; });
  }
  // The time from the first to the last failure since the peer was linked.
  [[nodiscard]] Duration failing_for(Time now, const PeerId& peer) const {
    const auto at = std::ranges::find(runs_, peer, &Run::peer);
    return at != runs_.end() && now - at->last <= forgotten_after ? at->last - at->first : Duration{0};
  }
  // The peers whose dials have failed for longer than it takes to declare a peer dead.
  [[nodiscard]] std::vector<PeerId> lasting(Time now) const {
    std::vector<PeerId> peers;
    for (const Run& run : runs_)
      if (run.last - run.first >= lasting_after && now - run.last <= forgotten_after)
        peers.push_back(run.peer);
    return peers;
  }

 private:
  static constexpr Duration lasting_after = std::chrono::seconds{4};
  static constexpr Duration forgotten_after = std::chrono::seconds{60};
  static constexpr std::size_t runs_max = 32;
  struct Run {
    PeerId peer;
    Time first{}, last{};
  };
  std::vector<Run> runs_;
};

}  // namespace boato
