// SPDX-License-Identifier: Apache-2.0
// Moves this peer's replicas to better nodes, one at a time: when the peer is no longer eligible, when the
// move spreads a topic over more sites, or when the peer has clearly more replicas than the other node. Each
// replica proposes only its own replacement, so the nodes need no coordinator.
#pragma once

#include "overlay/core/replicas/catch_up_survey.hpp"
#include "overlay/core/replicas/replica_placer.hpp"

#include <optional>

namespace boato {

class Rebalancer {
 public:
  Rebalancer(PeerContext& peer, TopicTable& topics, const ReplicaPlacer& placer, CatchUpSurvey& survey)
      : peer_{peer}, topics_{topics}, placer_{placer}, survey_{survey} {}

  // A storage node has come or gone. Moves wait until the nodes have been the same for a while.
  void on_nodes_changed(Time now);
  // Starts a search if anything has changed that placement depends on. Call it every second.
  void sweep(Time now);
  void on_deadline(Time now);
  [[nodiscard]] Time next_deadline() const { return due_; }

 private:
  struct Move {
    TopicTag topic;
    std::uint64_t configuration = 0;  // before the move
    PeerId to;
    Time began{};
    Time propose_at{};
    unsigned proposals = 0;
  };

  // False: the move is over.
  [[nodiscard]] bool advance_move(Time now);
  void search(Time now);
  [[nodiscard]] bool is_healthy(const TopicState& topic) const;

  PeerContext& peer_;
  TopicTable& topics_;
  const ReplicaPlacer& placer_;
  CatchUpSurvey& survey_;
  std::optional<Move> move_;
  Time due_ = never, calm_from_{}, searched_at_{};
  std::uint64_t searched_state_ = 0;
  bool may_have_missed_ = false;             // the last search has met a topic that it must look at again
  std::size_t cursor_ = 0, unexamined_ = 0;  // in the table of open topics
};

}  // namespace boato
