// SPDX-License-Identifier: Apache-2.0
// Lets publishers wait a moment for a link that is about to lag.
// A lagging link gets no new events. At the highest rates they leave the caches sooner than its peer can
// fetch them, so a hiccup of one subscriber would be a gap. Each link therefore has a small allowance of
// waiting time. A link that lags in spite of it belongs to a slow peer, and gets no allowance for a minute.
#pragma once

#include "overlay/effects/link_table.hpp"
#include "overlay/multicast/base/config.hpp"

#include <map>

namespace boato {

class Stragglers {
 public:
  Stragglers(const MulticastConfig& config, LinkTable& links) : config_{config}, links_{links} {}

  // Sets LinkInfo::awaited from the link's backlog.
  void on_backlog(Time now, LinkInfo& link);
  void on_link_down(LinkId link) { allowances_.erase(link); }
  void on_deadline(Time now);
  [[nodiscard]] Time next_deadline() const;

 private:
  struct Allowance {
    Duration left{};
    Time counted_at{};
    bool in_use = false;
  };

  const MulticastConfig& config_;
  LinkTable& links_;
  std::map<LinkId, Allowance> allowances_;  // only of links that have straggled
};

}  // namespace boato
