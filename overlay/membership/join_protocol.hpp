// SPDX-License-Identifier: Apache-2.0
// Brings a newcomer into the overlay. The newcomer sends JOIN to a seed. The seed answers with samples and
// starts random walks. The peer at the end of a walk makes the newcomer its neighbour, or splices it into an
// edge.
#pragma once

#include "overlay/membership/splicer.hpp"

#include <vector>

namespace boato {

class JoinProtocol {
 public:
  JoinProtocol(MembershipContext& context, const Liveness& liveness, const ActiveView& active,
               PassiveView& passive, SeedDialer& seeds, NeighbourFinder& finder, EdgeManager& edges,
               Splicer& splicer)
      : context_{context},
        liveness_{liveness},
        active_{active},
        passive_{passive},
        seeds_{seeds},
        finder_{finder},
        edges_{edges},
        splicer_{splicer} {}

  // Dials the next seed. If the seed is linked already, a peer below its minimum sends JOIN again.
  void contact_seed(Time now, Effects& fx);
  void send_join(Time now, const LinkInfo& seed, Effects& fx);

  void on(Time now, const LinkInfo& from, const wire::Join& m, Effects& fx);
  void on(Time now, const LinkInfo& from, const wire::Samples& m, Effects& fx);
  void on(Time now, const LinkInfo& from, const wire::Walk& m, Effects& fx);
  void on_deadline(Time now, Effects& fx);
  [[nodiscard]] Time next_deadline() const;

  void check_invariants() const;

 private:
  // A newcomer whose JOIN this peer has answered.
  struct Newcomer {
    PeerId peer;
    LinkId link;
    Time answered_at{};
  };

  bool admit(Time now, const LinkInfo& from);
  void start_walks(const LinkInfo& from, const wire::OneSample& origin, Effects& fx) const;
  void end_walk(Time now, const wire::PeerSample& origin, Effects& fx);
  void release_newcomers(Time now, Effects& fx);

  MembershipContext& context_;
  const Liveness& liveness_;
  const ActiveView& active_;
  PassiveView& passive_;
  SeedDialer& seeds_;
  NeighbourFinder& finder_;
  EdgeManager& edges_;
  Splicer& splicer_;
  std::vector<Newcomer> newcomers_;
};

}  // namespace boato
