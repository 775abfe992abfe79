// SPDX-License-Identifier: Apache-2.0
// Decides what follows for the overlay graph when a link comes up or ends, a dial fails, or a peer
// disconnects.
#pragma once

#include "overlay/membership/dial_failures.hpp"
#include "overlay/membership/link_monitor.hpp"

namespace boato {

class LinkLifecycle {
 public:
  LinkLifecycle(const MembershipContext& context, ActiveView& active, PassiveView& passive,
                MassFailureDetector& mass_failure, SeedDialer& seeds, NeighbourFinder& finder,
                EdgeManager& edges, Splicer& splicer, JoinProtocol& join, PartitionHealer& healer,
                LinkMonitor& monitor)
      : context_{context},
        active_{active},
        passive_{passive},
        mass_failure_{mass_failure},
        seeds_{seeds},
        finder_{finder},
        edges_{edges},
        splicer_{splicer},
        join_{join},
        healer_{healer},
        monitor_{monitor} {}

  void on_link_up(Time now, const LinkInfo& link, Effects& fx);
  void on_link_down(Time now, const LinkInfo& link, CloseReason why, Effects& fx);
  void on_dial_failed(Time now, const DialWish& dial, Effects& fx);
  void on(Time now, const LinkInfo& from, const wire::Disconnect& m);

  [[nodiscard]] const DialFailures& dial_failures() const { return dial_failures_; }

 private:
  void on_link_failed(Time now, const LinkInfo& link, bool was_neighbour);

  const MembershipContext& context_;
  ActiveView& active_;
  PassiveView& passive_;
  MassFailureDetector& mass_failure_;
  SeedDialer& seeds_;
  NeighbourFinder& finder_;
  EdgeManager& edges_;
  Splicer& splicer_;
  JoinProtocol& join_;
  PartitionHealer& healer_;
  LinkMonitor& monitor_;
  DialFailures dial_failures_;
};

}  // namespace boato
