// SPDX-License-Identifier: Apache-2.0
// Spreads the node register. A changed entry is pushed to the neighbours. The ends of a new link compare
// digests, and pull the parts that differ. A register that does not change sends one digest in five minutes.
//
// Pushes bring each entry from every neighbour, so they have a budget. Beyond it, a peer only announces its
// digest, and pulls from one neighbour each second. A slow link then delays the next pull, and fills no
// queue.
#pragma once

#include "overlay/core/base/peer_context.hpp"
#include "overlay/core/fleet/stranger_nodes.hpp"

#include <map>
#include <set>

namespace boato {

// Both ends of a link understand the messages of node_messages.hpp.
[[nodiscard]] inline bool both_keep_register(const Self& self, std::uint32_t flags) {
  return (self.flags & flags & wire::flag_register) != 0;
}

class RegisterGossip {
 public:
  explicit RegisterGossip(PeerContext& peer) : peer_{peer}, rng_{peer.rng.fork("register")} {}

  // Merges statements of another peer. False: they were malformed or forged, and the link is closing.
  bool merge(Time now, const LinkInfo& from, Bytes statements);
  // Pushes the entries on every link to a neighbour but `except`.
  void spread(const std::set<PeerId>& changed, LinkId except);
  // Makes both ends of the link pull what they lack.
  void compare(Time now, const LinkInfo& link);
  // The register has what a neighbour's had at one time, or no linked peer keeps a register.
  [[nodiscard]] bool is_informed() const;

  void on_link_up(const LinkInfo& link);
  void on(Time now, const LinkInfo& from, const wire::NodeDigest& message);
  void on(const LinkInfo& from, const wire::NodePull& message);
  void on(Time now, const LinkInfo& from, const wire::NodePush& message);
  // Call it every second.
  void sweep(Time now);
  void fetch_if_wanted(Time now);
  [[nodiscard]] StrangerNodes& strangers() { return strangers_; }

 private:
  void pull(Time now, LinkId link, std::uint32_t first);
  void pull_next(Time now);
  void on_informed(const LinkInfo& by);
  void note_heard(const LinkInfo& link);
  [[nodiscard]] bool is_over_budget() const;
  void announce(Time now);

  PeerContext& peer_;
  StrangerNodes strangers_{peer_};
  mutable bool is_wanted_ = false;
  Time wanted_until_{};
  Rng rng_;
  std::map<LinkId, std::uint64_t> differing_;  // the digests of the peers that wait for a pull
  LinkId pulling_;                             // One pull runs at a time.
  Time pull_until_{}, compare_at_ = never;
  std::size_t pushed_ = 0;  // entries; each sweep forgives one
  Time announce_at_{};
  bool has_unannounced_ = false;
  bool informed_ = false;
};

}  // namespace boato
