// SPDX-License-Identifier: Apache-2.0
// Knows how much of its overlay this peer reaches, and tells the peers that depend on its view.
//
// A peer that is out of touch may have missed declarations, so it calls no name absent. One that is isolated
// may also have subscribers beyond its reach, so it gives no receipt for an event that nobody has taken.
//
// Invariants: a peer that lacks a majority is both. A node passes on to other nodes only what its own
// register shows, because two nodes would otherwise keep each other out of touch. The exception is an overlay
// whose storage nodes all wait for their admission, where a node also relays what its neighbours report.
#pragma once

#include "overlay/core/base/core_config.hpp"
#include "overlay/effects/close_reason.hpp"
#include "overlay/effects/effects.hpp"
#include "overlay/effects/link_table.hpp"
#include "overlay/effects/self.hpp"
#include "overlay/fleet/node_register.hpp"
#include "overlay/membership/directory.hpp"
#include "overlay/membership/membership.hpp"

#include <cstdint>
#include <functional>
#include <set>
#include <vector>

namespace boato {

// A partition ends a link in one of these ways. A crashed process closes its links.
[[nodiscard]] inline bool is_silence(CloseReason why) {
  return why == CloseReason::dead || why == CloseReason::timeout || why == CloseReason::slow;
}

class Reach {
 public:
  struct Peer {
    const CoreConfig& config;
    const Self& self;
    Effects& fx;
    LinkTable& links;
    Membership& membership;
    const Directory& directory;
    const NodeRegister& nodes;
  };
  explicit Reach(const Peer& peer) : peer_{peer} {}

  // The peer has joined and has compared its directory with a neighbour, or it knows of no other peer.
  [[nodiscard]] bool bootstrapped() const;
  // Topics and events may exist that neither this peer nor its neighbours know of.
  [[nodiscard]] bool is_out_of_touch(Time now) const;
  // Since then the peer has had a current directory and a neighbour's view of the overlay. never: it has not.
  [[nodiscard]] Time in_touch_since() const { return in_touch_since_; }
  // Before this time the peer may be cut off from its overlay. The reference follows later changes.
  [[nodiscard]] const Time& isolated_until() const { return isolated_until_; }
  // The peer is in the younger half of an even split. The other half cannot know that it has missed anything.
  [[nodiscard]] bool is_split_evenly() const { return in_younger_half_ && has_silent_nodes_; }
  // The peer is in either half of an even split, or in a minority. The other side can then give receipts.
  [[nodiscard]] bool is_outside_majority() const { return lacks_most_ && has_silent_nodes_; }
  // The peer has no neighbour, and the last one has fallen silent. The reference follows later changes.
  [[nodiscard]] const bool& cut_off() const { return cut_off_; }
  // When a link to a node last ended by silence.
  [[nodiscard]] Time last_silence() const { return last_silence_; }
  [[nodiscard]] bool has_silent_nodes() const { return has_silent_nodes_; }
  [[nodiscard]] bool has_met_a_peer() const { return met_a_peer_; }
  // The peer has seeds, and the last nodes that it has met have ended while they waited for theirs.
  [[nodiscard]] bool has_outlived_waiting_nodes() const;
  // The nodes of which this peer must reach half, by rising id.
  [[nodiscard]] std::vector<const NodeEntry*> counted_nodes() const;
  // Exactly half of the nodes belong to this side, and the oldest does not. Only the other side can then
  // declare topics with replicas.
  [[nodiscard]] bool is_younger_half(const std::vector<const NodeEntry*>& nodes,
                                     const std::function<bool(const NodeEntry*)>& belongs) const;
  // The nodes that are down, have stopped or are silent can declare a topic without the others.
  [[nodiscard]] bool may_decide_elsewhere(const std::function<bool(const PeerId&)>& is_silent = {}) const;
  // The nodes that have stopped in order, if may_decide_elsewhere() holds.
  [[nodiscard]] std::vector<const NodeEntry*> stopped_deciders() const;

  // The peer had neighbours before its restart. It counts as cut off for a while, unless it finds one.
  void expect_neighbours(Time now);
  // A restarted node cannot dial its former guests. It counts as isolated until they have had time to return.
  void expect_guests(Time now);
  // No contact of a topic has answered since then. The peer counts as isolated until it has heard a
  // neighbour, because its links may be dead without its knowledge.
  void await_neighbour(Time now, Time since);
  void note_link_up(const LinkInfo& link);
  void note_link_down(Time now, const LinkInfo& link, CloseReason why);
  // The process has not run for a while, so it has not been in touch during that time.
  void note_suspension() { in_touch_since_ = never; }
  // A node may still run behind a partition.
  void note_silent_node() { has_silent_nodes_ = true; }
  // The host of one of stopped_deciders() does not refuse connections. It takes effect with the next update,
  // so that the guests learn of it before a lookup ends.
  void set_stopped_nodes_silent(bool are_silent);
  // The other end of the link has sent these wire::LinkRoles.
  void on_roles(LinkInfo& link, std::uint32_t roles);
  // Call it after each step.
  void update(Time now);

  bool doubts_majority = false;  // MajorityCheck sets it.

 private:
  void count_nodes();
  [[nodiscard]] bool awaits_overlay(bool trusts_hearsay) const;
  [[nodiscard]] bool lacks_majority() const;
  [[nodiscard]] bool expects_nodes(Time now) const;
  [[nodiscard]] bool all_neighbours_say(std::uint32_t role) const;
  void extend_isolation(Time now);
  void tell_links(Time now);

  const Peer peer_;
  std::uint64_t counted_revision_ = 0;              // of the register
  std::uint64_t told_revision_ = 0;                 // of the link table
  std::uint32_t told_guests_ = 0, told_nodes_ = 0;  // wire::LinkRoles
  // The nodes that have dialled this peer while it lacked a majority. A later link may have the other
  // direction.
  std::set<PeerId> told_callers_;
  bool in_minority_ = false, has_silent_nodes_ = false;
  bool in_younger_half_ = false;  // It reaches half of the storage nodes, but not the oldest.
  bool lacks_most_ = false;       // It reaches at most half of the storage nodes.
  bool may_be_minority_ = false;  // It is one if the stopped nodes have started again.
  bool may_be_outvoted_ = false;  // Nodes that may run beyond a partition can decide without the others.
  bool are_stopped_nodes_silent_ = false;
  bool is_unfounded_ = false;  // No storage node in the register is admitted yet.
  bool has_lost_waiting_node_ =
      false;  // The last linked node was isolated, so it may have waited for its seed.
  bool met_a_peer_ = false, met_a_node_ = false;
  bool last_link_was_silent_ = false, cut_off_ = false;
  Time neighbours_expected_until_{}, guests_expected_until_{}, isolated_until_{};
  Time last_silence_ = never, in_touch_since_ = never, neighbour_awaited_since_ = never;
};

}  // namespace boato
