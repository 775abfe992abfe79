// SPDX-License-Identifier: Apache-2.0
// Routing by content over one tree for all publishers: each peer knows for each of its links in the tree what
// is wanted behind it, and sends an event only where somebody wants it. Peers on the way get copies that they
// have no use for.
// Source: Siena (Carzaniga, Rosenblum, Wolf, Design and Evaluation of a Wide-Area Event Notification Service,
// TOCS 2001). Departs, in its favour: the tree consists of shortest ways from its root and is whole again a
// second after a change, and filters travel along its links at once; neither costs a byte. Repairs nothing.
#pragma once

#include "tools/sim/baselines/baseline.hpp"

namespace boato::sim {

class Siena final : public Baseline {
 public:
  using Baseline::Baseline;

 private:
  struct Branch {
    std::uint32_t from = 0;
    Neighbour to;
  };
  void on_publish(Time now, std::uint32_t peer, std::uint32_t publication) override;
  void on_packet(Time now, const Packet& packet) override;
  void grow_tree(std::uint32_t root);
  [[nodiscard]] std::vector<Branch> route(std::uint32_t publisher, const Publication& publication) const;
  void forward(Time now, std::uint32_t peer, std::uint32_t publication, std::uint8_t hops);

  std::uint32_t root_ = 0;
  Time grown_ = never;
  std::vector<std::vector<Neighbour>> tree_;  // by peer
  std::vector<std::vector<Branch>> routes_;   // by publication: the links it takes, by `from`
};

}  // namespace boato::sim
