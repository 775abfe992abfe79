// SPDX-License-Identifier: Apache-2.0
// The metrics of a peer as a whole: traffic, buffers, links, limits and drops. Loop thread only.
#pragma once

#include "node/host/inspect/host_inspector.hpp"

#include <span>
#include <vector>

namespace boato {

class PeerMetrics {
 public:
  // All arguments must outlive this.
  PeerMetrics(const PeerCommon& common, PeerCore& core, Network& network,
              const SubscriptionTable& subscriptions, const HostInspector::CoreCounters& core_counters)
      : common_{common},
        core_{core},
        network_{network},
        subscriptions_{subscriptions},
        core_counters_{core_counters} {}

  void add_to(std::vector<Metric>& out) const;

 private:
  const PeerCommon& common_;
  PeerCore& core_;
  Network& network_;
  const SubscriptionTable& subscriptions_;
  const HostInspector::CoreCounters& core_counters_;
};

void add_drop_metrics(std::span<const Dropped> drops, std::vector<Metric>& out);

}  // namespace boato
