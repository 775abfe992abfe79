// SPDX-License-Identifier: Apache-2.0
// Inserts a newcomer into an edge: Z-Y becomes Z-newcomer-Y. Only the newcomer's degree changes, and no
// neighbour is evicted. Source: random regular graphs (Law and Siu, INFOCOM 2003).
//
//   Z (initiator)    Y (partner)     newcomer
//   |--SPLICE------->|                   |   Y agrees if the edge is free and the newcomer is not its
//   neighbour.
//   |<-----agreed----|                   |
//   |--NEIGHBOR{splice}----------------->|
//   |                |--NEIGHBOR{splice}>|
//   |<-----linked----|<-------ACCEPT-----|
//   |--DISCONNECT{splice}->              |   Z cuts the edge only when both new edges are confirmed.
//
// A splice that takes longer than splice_within is aborted. No edge is lost then; at worst one is left over.
#pragma once

#include "overlay/membership/edge_manager.hpp"

#include <cstdint>
#include <vector>

namespace boato {

class Splicer {
 public:
  Splicer(MembershipContext& context, ActiveView& active, const PassiveView& passive, NeighbourFinder& finder,
          EdgeManager& edges)
      : context_{context}, active_{active}, passive_{passive}, finder_{finder}, edges_{edges} {}

  // Begins a splice on a random free edge, and returns false if that is not possible.
  // `answer_owed` means that the newcomer has sent NEIGHBOR and waits for the answer.
  bool begin(Time now, const wire::PeerSample& newcomer, bool answer_owed, Effects& fx);

  void on(Time now, const LinkInfo& from, const wire::Splice& m, Effects& fx);
  void on(Time now, const LinkInfo& from, const wire::SpliceAnswer& m, Effects& fx);
  void on_edge_confirmed(Time now, const PeerId& peer, Effects& fx);
  void on_refused(Time now, const PeerId& peer, Effects& fx);
  void on_link_down(Time now, LinkId link, Effects& fx);
  void on_deadline(Time now, Effects& fx);
  [[nodiscard]] Time next_deadline() const;
  void clear() { splices_.clear(); }

  void check_invariants() const;

 private:
  struct Splice {
    std::uint32_t token = 0;  // The initiator chooses it.
    PeerId newcomer;
    LinkId edge;
    Time deadline{};
    bool initiator = false;
    bool answer_owed = false;
    bool linked_here = false;   // This peer's edge to the newcomer is confirmed.
    bool linked_there = false;  // The partner's edge to the newcomer is confirmed.
  };

  void request_newcomer(Time now, std::size_t index, Effects& fx);
  void try_finish(Time now, std::size_t index, Effects& fx);
  void abort(Time now, std::size_t index, Effects& fx);
  template <class Predicate>
  void abort_if(Time now, Predicate doomed, Effects& fx);
  Splice take(std::size_t index);

  MembershipContext& context_;
  ActiveView& active_;
  const PassiveView& passive_;
  NeighbourFinder& finder_;
  EdgeManager& edges_;
  std::vector<Splice> splices_;
};

}  // namespace boato
