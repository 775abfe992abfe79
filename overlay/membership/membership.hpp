// SPDX-License-Identifier: Apache-2.0
// Maintains the overlay graph: a small symmetric active view of open links, and a larger passive view of
// addresses. Source: HyParView (Leitao, Pereira, Rodrigues, DSN 2007). It differs in three points: newcomers
// are spliced into edges instead of evicting neighbours, the passive view is large enough for mass failures,
// and healing never stops. Membership knows no topics. It requests links through Effects::dial, and the
// Dialer grants them. This class only composes its parts and routes inputs to them (see
// docs/design/membership.md).
#pragma once

#include "overlay/membership/link_lifecycle.hpp"
#include "overlay/membership/neighbour_admission.hpp"

#include <cstdint>
#include <span>

namespace boato {

class Membership {
 public:
  Membership(const MembershipConfig& config, const Self& self, const LinkTable& links, Rng rng)
      : context_{config, self, links, rng} {}
  // The parts hold references to each other.
  Membership(const Membership&) = delete;
  Membership& operator=(const Membership&) = delete;

  void on_start(Time now, std::span<const Address> seeds, Effects& fx);
  // Peers of an earlier run are dialled like seeds, but a peer that reaches none of them still counts as
  // joined.
  void add_remembered(Time now, std::span<const RememberedPeer> peers) { seeds_.add_remembered(now, peers); }
  void add_seeds(Time now, std::span<const Address> seeds, Effects&) { seeds_.add_resolved(now, seeds); }
  void remove_seed(const Address& address) { seeds_.remove(address); }
  // The peer has announced itself on the local segment.
  void on_discovered(Time now, const wire::PeerSample& sample, Effects& fx);
  // The link must be in the LinkTable already.
  void on_link_up(Time now, const LinkInfo& link, Effects& fx);
  // `link` may be a copy, or may still be in the LinkTable.
  void on_link_down(Time now, const LinkInfo& link, CloseReason why, Effects& fx);
  void on_dial_failed(Time now, const DialWish& dial, Effects& fx);

  void on(Time now, const LinkInfo& from, const wire::Neighbor& m, Effects& fx);
  void on(Time now, const LinkInfo& from, const wire::Accept& m, Effects& fx);
  void on(Time now, const LinkInfo& from, const wire::Refuse& m, Effects& fx);
  void on(Time now, const LinkInfo& from, const wire::Disconnect& m, Effects& fx);
  void on(Time now, const LinkInfo& from, const wire::Shuffle& m, Effects& fx);
  void on(Time now, const LinkInfo& from, const wire::ShuffleReply& m, Effects& fx);
  void on(Time now, const LinkInfo& from, const wire::Join& m, Effects& fx);
  void on(Time now, const LinkInfo& from, const wire::Samples& m, Effects& fx);
  void on(Time now, const LinkInfo& from, const wire::Walk& m, Effects& fx);
  void on(Time now, const LinkInfo& from, const wire::Splice& m, Effects& fx);
  void on(Time now, const LinkInfo& from, const wire::SpliceAnswer& m, Effects& fx);
  void on(Time now, const LinkInfo& from, const wire::Ping& m, Effects& fx);
  // Returns the smoothed round-trip time for the LinkTable, or zero if the PONG answers no keep-alive.
  Duration on(Time now, const LinkInfo& from, const wire::Pong& m, Effects& fx);
  void on(Time now, const LinkInfo& from, const wire::Probe& m, Effects& fx);
  void on(Time now, const LinkInfo& from, const wire::ProbeResult& m, Effects& fx);

  void on_deadline(Time now, Effects& fx);
  [[nodiscard]] Time next_deadline() const;
  // Sends DISCONNECT on every link. Afterwards this peer sends no request and answers only pings.
  void leave(Time now, Effects& fx);

  // Another module begins or ends its use of the link. The use decides how often the link is pinged.
  void set_busy(LinkId link, bool busy, bool watched) { liveness_.set_busy(link, busy, watched); }
  // The other end last reported that it uses the link.
  [[nodiscard]] bool used_by_peer(LinkId link) const { return liveness_.used_there(link); }
  // Turns `dead` into `timeout` if the other end has declared this peer dead. That end is alive, and only the
  // link has ended. A process that wakes from a pause receives this reason from all its neighbours.
  [[nodiscard]] CloseReason local_close_reason(LinkId link, CloseReason why) const {
    return monitor_.local_close_reason(link, why);
  }
  // Pings the link soon, whatever its use. Others cannot reach its peer, or the peer does not respond.
  void suspect_link(LinkId link) { liveness_.doubt(link); }
  void show_life(LinkId link, Effects& fx) const { monitor_.send_pong(link, 0, fx); }
  // A frame with events has arrived. The link's last_work must still be that of the previous frame.
  void on_work(Time now, const LinkInfo& link) { monitor_.on_work(now, link); }

  // This peer has a neighbour, was started without seeds, or is the last node.
  [[nodiscard]] bool joined() const { return active_.joined() || is_last_node_; }
  // All other nodes have stopped or left in order, so nobody is missing.
  void set_last_node(bool is_last) { is_last_node_ = is_last; }
  [[nodiscard]] bool is_last_node() const { return is_last_node_; }
  [[nodiscard]] bool has_seeds() const { return seeds_.has_configured(); }
  // This peer has seeds, and none of them has said which nodes it knows. A link alone proves nothing.
  [[nodiscard]] bool awaits_seed() const { return has_seeds() && !seeds_.has_heard_one(); }
  [[nodiscard]] bool is_seed(const PeerId& peer) const { return seeds_.is_configured(peer); }
  // The peer has sent its register of nodes, or keeps none.
  void on_nodes_heard(const PeerId& peer) { seeds_.on_nodes_heard(peer); }
  [[nodiscard]] const DialFailures& dial_failures() const { return lifecycle_.dial_failures(); }
  [[nodiscard]] std::span<const ActivePeer> active() const { return active_.all(); }
  // Returns whether the active view has changed since the last call.
  [[nodiscard]] bool take_active_changed() { return active_.take_changed(); }
  // The link is an edge of the overlay graph, or a request to make it one is pending.
  [[nodiscard]] bool uses(LinkId link) const { return edges_.uses(link); }
  [[nodiscard]] std::span<const KnownPeer> passive() const { return passive_.known().all(); }
  // These peers have failed, or were evicted from the passive view.
  [[nodiscard]] std::span<const KnownPeer> lost_peers() const { return passive_.lost().all(); }
  // Many links failed a moment ago. Callers then flood events, dial faster and accuse no peer.
  [[nodiscard]] bool mass_failure(Time now) const { return mass_failure_.ongoing(now); }
  [[nodiscard]] std::uint32_t health() const { return liveness_.health(); }
  // The peers declared dead since clear_deaths(): after silence and an indirect probe, or after a cut link
  // and failed dials.
  [[nodiscard]] std::span<const PeerId> deaths() const { return monitor_.deaths(); }
  void clear_deaths() { monitor_.clear_deaths(); }
  void check_invariants() const;

 private:
  // Each part calls only parts that are declared before it.
  MembershipContext context_;
  Liveness liveness_{context_.config, context_.self, context_.links};
  ActiveView active_{context_};
  PassiveView passive_{context_, active_};
  MassFailureDetector mass_failure_{context_, liveness_};
  SeedDialer seeds_{context_, active_, mass_failure_};
  NeighbourFinder finder_{context_, active_, passive_, mass_failure_, seeds_};
  EdgeManager edges_{context_, liveness_, active_, passive_, finder_};
  Splicer splicer_{context_, active_, passive_, finder_, edges_};
  JoinProtocol join_{context_, liveness_, active_, passive_, seeds_, finder_, edges_, splicer_};
  PartitionHealer healer_{context_, active_, passive_, seeds_, finder_, splicer_, join_};
  NeighbourAdmission admission_{context_, active_, passive_, finder_, edges_, splicer_, healer_};
  LinkMonitor monitor_{context_, liveness_, active_, finder_, edges_, healer_};
  LinkLifecycle lifecycle_{context_, active_,  passive_, mass_failure_, seeds_,  finder_,
                           edges_,   splicer_, join_,    healer_,       monitor_};
  bool started_ = false;
  bool leaving_ = false;
  bool is_last_node_ = false;
};

}  // namespace boato
