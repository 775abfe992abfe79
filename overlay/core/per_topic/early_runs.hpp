// SPDX-License-Identifier: Apache-2.0
// The runs that members have announced before a configuration named them as voters. The configuration may
// arrive long after the cache has evicted their announcements, and repair does not fetch those again.
#pragma once

#include <boato/types.hpp>

#include "overlay/order/numbered_run.hpp"

#include <list>
#include <vector>

namespace boato {

class EarlyRuns {
 public:
  // At the limit, the oldest run is dropped. Subscribers get a gap for it.
  void add(const PeerId& sender, const NumberedRun& run) {
    if (entries_.size() >= entries_max) entries_.pop_front();
    entries_.push_back({sender, run});
  }

  // Removes the runs of the senders that `is_voter` accepts, and returns them in the order of arrival.
  template <class IsVoter>
  [[nodiscard]] std::vector<NumberedRun> take(const IsVoter& is_voter) {
    std::vector<NumberedRun> runs;
    for (const Entry& entry : entries_)
      if (is_voter(entry.sender)) runs.push_back(entry.run);
    entries_.remove_if([&](const Entry& entry) { return is_voter(entry.sender); });
    return runs;
  }

 private:
  static constexpr std::size_t entries_max = 16'384;  // Each takes about 100 B. Any member can add some.

  struct Entry {
    PeerId sender;
    NumberedRun run;
  };

  std::list<Entry> entries_;
};

}  // namespace boato
