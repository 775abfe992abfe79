// SPDX-License-Identifier: Apache-2.0
// Decides which peers become neighbours. It answers NEIGHBOR, and handles the answers to this peer's own
// requests.
#pragma once

#include "overlay/membership/partition_healer.hpp"

#include <cstdint>

namespace boato {

class NeighbourAdmission {
 public:
  NeighbourAdmission(const MembershipContext& context, ActiveView& active, PassiveView& passive,
                     NeighbourFinder& finder, EdgeManager& edges, Splicer& splicer, PartitionHealer& healer)
      : context_{context},
        active_{active},
        passive_{passive},
        finder_{finder},
        edges_{edges},
        splicer_{splicer},
        healer_{healer} {}

  void on(Time now, const LinkInfo& from, const wire::Neighbor& m, Effects& fx);
  void on(Time now, const LinkInfo& from, const wire::Accept& m, Effects& fx);
  void on(Time now, const LinkInfo& from, const wire::Refuse& m, Effects& fx);

 private:
  void accept(Time now, const LinkInfo& from, std::uint32_t their_degree, Effects& fx);
  bool splice_in(Time now, const LinkInfo& from, Effects& fx);

  const MembershipContext& context_;
  ActiveView& active_;
  PassiveView& passive_;
  NeighbourFinder& finder_;
  EdgeManager& edges_;
  Splicer& splicer_;
  PartitionHealer& healer_;
};

}  // namespace boato
