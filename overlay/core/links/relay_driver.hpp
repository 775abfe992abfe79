// SPDX-License-Identifier: Apache-2.0
// Runs the relay module between the host and the rest of the core. It takes the effects that address relayed
// links, and reports their frames, ups and downs as events.
#pragma once

#include "overlay/core/base/peer_context.hpp"
#include "overlay/relay/hole_puncher.hpp"
#include "overlay/relay/link_mover.hpp"
#include "overlay/relay/path_dialer.hpp"

#include <optional>
#include <vector>

namespace boato {

[[nodiscard]] inline Frame as_frame(const FrameArrived& arrived) {
  return {arrived.envelope.bytes(), arrived.body ? arrived.body : arrived.envelope, !arrived.body};
}

class RelayDriver {
 public:
  explicit RelayDriver(PeerContext& peer);

  void secure(const LinkSetup& setup, const Key32& entropy) { relayed_.secure(setup, entropy); }

  // --- What the host reports, before the core handles it

  // True: the connection continues a relayed link, and is no new link.
  bool begin_move(Time now, const LinkUp& up) { return mover_.begin(now, up); }
  // True: the frame is held back.
  bool hold(Time now, LinkId connection, Flow flow, const Frame& frame);
  [[nodiscard]] LinkId link_of(LinkId connection) const { return mover_.link_of(connection); }
  // Returns the link that has ended.
  LinkId on_connection_down(LinkId connection) { return mover_.on_connection_down(connection); }
  void on_dial_connected(const DialWish& dial) { dialer_.on_connected(dial); }
  // True: the core is to report the failure now. Otherwise relays are tried first.
  bool on_dial_failed(Time now, const DialWish& dial) { return dialer_.on_direct_failed(now, dial); }

  // --- What the core reports

  void on_message(Time now, const LinkInfo& from, wire::Kind kind, const Frame& frame, wire::Cursor& in,
                  std::uint32_t fields);
  void on_link_up(Time now, const LinkInfo& link) { dialer_.on_link_up(now, link); }
  void on_link_down(Time now, const LinkInfo& link, CloseReason why);
  // Whether a peer without addresses is worth a dial.
  [[nodiscard]] bool may_reach(const DialWish& wish) const;
  void dial(Time now, const DialWish& wish) { dialer_.dial(now, wish); }
  // A dial that needs a path, and waits for search(). Null: none.
  [[nodiscard]] const DialWish* next_search() const { return dialer_.next_search(); }
  void search(Time now, const PeerId& peer, SearchEffort effort) { dialer_.search(now, peer, effort); }
  void take_direct_dials(std::vector<DialWish>& out) {
    dialer_.take_direct_dials(out);
    puncher_.take_dials(out);
  }
  void on_deadline(Time now);
  [[nodiscard]] Time next_deadline() const;
  void sweep(Time now);

  // --- Output

  // Carries out the effects for relayed links. True: events wait, and it must be called again after them.
  bool carry_out(Time now);
  [[nodiscard]] bool has_work() const {
    return has_events() || relayed_.needs_flush() || circuits_.has_events();
  }
  [[nodiscard]] bool has_events() const { return !context_.events.empty(); }
  [[nodiscard]] std::optional<LinkEvent> next_event(Time now);

  // The link carries circuits, or leads to one of this peer's home relays.
  [[nodiscard]] bool uses(const LinkInfo& link) const;
  [[nodiscard]] bool relays_for_others_only(LinkId link) const {
    return circuits_.uses(link) && !circuits_.carries_own(link);
  }
  [[nodiscard]] bool flushed() const { return relayed_.flushed() && circuits_.flushed(); }
  [[nodiscard]] std::vector<PeerId> relays_of(LinkId link) const { return relayed_.relays_of(link); }
  [[nodiscard]] const Link* relayed_link(LinkId link) const { return relayed_.link_of(link); }
  [[nodiscard]] RelayLoad load() const { return circuits_.load(); }
  void check_invariants() const { circuits_.check_invariants(); }

 private:
  void receive(Time now);
  void make_direct(Time now, LinkId id, const LinkUp& connection);
  void divert_effects(Time now);
  void rename_moved_links();
  void watch_written_carriers();
  void look_for_home_relay(Time now);

  PeerContext& peer_;
  Rng rng_;
  RelayContext context_;
  CircuitSwitch circuits_{context_};
  RelayedLinks relayed_{context_, circuits_};
  LinkMover mover_{context_, relayed_};
  PathSearch search_{context_, circuits_, rng_.fork("search")};
  PathDialer dialer_{context_, relayed_, search_, rng_.fork("dialer")};
  HolePuncher puncher_{context_, Rng{rng_}.fork("puncher")};
  wire::RelayHints homes_;
  std::vector<Send> diverted_;  // scratch space
  unsigned home_tries_ = 0;
  bool in_use_ = false;  // a relayed link has existed
};

}  // namespace boato
