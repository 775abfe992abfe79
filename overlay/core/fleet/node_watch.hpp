// SPDX-License-Identifier: Apache-2.0
// Finds out which nodes are down, and enters the nodes of older releases into the register.
//
// A node dials another one whose link has broken. It also dials the next node on the ring, at its start, when
// the one before has gone down, and every ten minutes. That finds nodes which failed with all their
// neighbours.
//
// Every report and its refutation reach all nodes. A node without a store often has a poor link, so it
// reports silence only after a second probe, and only if its other links have lasted in between.
#pragma once

#include "overlay/core/base/peer_context.hpp"

#include <map>

namespace boato {

class NodeWatch {
 public:
  explicit NodeWatch(PeerContext& peer) : peer_{peer} {}

  // A data folder of an older release has no register. The replicas of its disk topics are storage nodes.
  void enter_known_replicas(Time now);
  void on_link_up(Time now, const LinkUp& up);
  void on_link_down(Time now, const PeerId& peer, CloseReason why);
  void on_dial_failed(Time now, const DialWish& dial);
  // Dials the node unless it is linked, and reports it as down if that fails. True: it is being dialled.
  bool probe(Time now, const NodeEntry& node);
  // Call it every second.
  void sweep(Time now);

 private:
  [[nodiscard]] bool may_report(Time now) const;
  void enter(Time now, const wire::NodeRecord& record, Incarnation incarnation);
  void on_silence(Time now, const PeerId& id);
  void repeat_probes(Time now);
  void report_down(Time now, const PeerId& id);
  void watch_successor(Time now);
  void review_entries(Time now);

  PeerContext& peer_;
  std::map<PeerId, Time> probes_;    // each with its deadline
  std::map<PeerId, Time> reported_;  // A node that has refuted a report is not reported again soon.
  std::map<PeerId, Time> silent_since_;
  Time link_broke_at_{};
  PeerId successor_;
  Time probe_at_{};
  std::uint64_t reviewed_revision_ = 0;
  bool has_new_link_ = false;
};

}  // namespace boato
