// SPDX-License-Identifier: Apache-2.0
#include "overlay/core/links/relay_driver.hpp"

#include "overlay/effects/home_relays.hpp"

#include <algorithm>

namespace boato {
namespace {

// A new pattern, a new link or a shutdown sends a few frames for every topic at once.
constexpr std::size_t relayed_control_bytes_per_topic = 1024;

}  // namespace

// The generator is not forked from the peer's, so that a peer without relays draws the same numbers.
RelayDriver::RelayDriver(PeerContext& peer)
    : peer_{peer},
      rng_{Rng{peer.rng}.fork("relay").next() ^ ring_place(peer.self.id)},
      context_{peer.config.relay, peer.self, peer.links, peer.slabs, peer.fx} {
  if (peer.access.has_authority())
    context_.holds_ticket = [&table = peer.access](const PeerId& id) {
      return table.tickets().find(id) != nullptr;
    };
}

bool RelayDriver::hold(Time now, LinkId connection, Flow flow, const Frame& frame) {
  if (!mover_.moving() || !mover_.hold(connection, flow, frame.bytes, frame.whole ? EventRef{} : frame.body))
    return false;
  if (LinkInfo* link = peer_.links.edit(link_of(connection))) link->last_heard = now;
  for (const auto& [link, direct] : mover_.take_completed()) make_direct(now, link, direct);
  return true;
}

void RelayDriver::make_direct(Time now, LinkId id, const LinkUp& connection) {
  LinkInfo* link = peer_.links.edit(id);
  if (!link) return;
  link->relays = 0;
  link->transfer = {};
  link->peer_receiving = false;
  link->dialed = connection.dialed;
  link->addresses = connection.addresses;
  link->remote = connection.remote;
  link->other_host = connection.other_host;
  link->punched = connection.punched;
  link->since = now;
}

void RelayDriver::on_message(Time now, const LinkInfo& from, wire::Kind kind, const Frame& frame,
                             wire::Cursor& in, std::uint32_t fields) {
  using wire::Kind;
  if (kind == Kind::link_moved) {
    if (const auto direct = mover_.on_moved(from.id)) make_direct(now, from.id, *direct);
    return;
  }
  if (kind == Kind::punch) {
    if (wire::Punch m; peer_.decode(from, in, fields, m)) puncher_.on(now, from, m);
    return;
  }
  // LINK_MOVE arrives here if this end had no relayed link to continue.
  if (kind == Kind::link_move || from.relays > 0 || (peer_.self.flags & wire::flag_circuits) == 0) return;
  const auto pass = [&](auto& handler, auto message) {
    if (peer_.decode(from, in, fields, message)) handler.on(now, from, message);
  };
  switch (kind) {
    case Kind::circuit_open:
      if (wire::CircuitOpen m; peer_.decode(from, in, fields, m))
        if (const auto leg = circuits_.on(now, from, m)) relayed_.accept(now, *leg, m.path);
      break;
    case Kind::circuit_data:
      if (wire::CircuitData m; peer_.decode(from, in, fields, m))
        circuits_.on(now, from, m, peer_.body_of(frame, in));
      break;
    case Kind::circuit_close: pass(circuits_, wire::CircuitClose{}); break;
    case Kind::circuit_credit: pass(circuits_, wire::CircuitCredit{}); break;
    case Kind::carrier_ack: pass(circuits_, wire::CarrierAck{}); break;
    case Kind::path_query: return pass(search_, wire::PathQuery{});
    case Kind::path_answer:
      if (wire::PathAnswer m; peer_.decode(from, in, fields, m)) {
        peer_.links.edit(from.id)->hidden = m.hidden;
        search_.on(now, from, m);
      }
      return dialer_.take_paths(now);
    default: return pass(dialer_, wire::DialBack{});
  }
  receive(now);
}

// Any bytes show that a link lives, so a large frame on a slow circuit does not look like silence.
void RelayDriver::receive(Time now) {
  relayed_.receive(now, [&](LinkId id) {
    if (LinkInfo* link = peer_.links.edit(id)) link->last_heard = now;
  });
}

void RelayDriver::on_link_down(Time now, const LinkInfo& link, CloseReason why) {
  dialer_.on_link_down(link);
  if (link.relays > 0) {
    mover_.on_link_down(link.id, why);
    if (!mover_.connection_of(link.id)) relayed_.close(now, link.id, why);
    return;
  }
  circuits_.on_link_down(now, link.id);
  receive(now);
  search_.on_link_down(now, link.id);
  dialer_.take_paths(now);
}

bool RelayDriver::may_reach(const DialWish& wish) const {
  return wish.relayable && (peer_.self.flags & wire::flag_circuits) != 0 &&
         (!wish.relays.empty() || std::ranges::any_of(peer_.links.all(), leads_to_relay));
}

// Failures of relayed links are detected hop by hop, because only a carrier's pings overtake queued data.
void RelayDriver::watch_written_carriers() {
  for (const LinkId carrier : circuits_.written()) peer_.membership.suspect_link(carrier);
  circuits_.clear_written();
}

void RelayDriver::on_deadline(Time now) {
  circuits_.on_deadline(now);
  search_.on_deadline(now);
  dialer_.on_deadline(now);
  puncher_.on_deadline(now);
}

Time RelayDriver::next_deadline() const {
  return std::min({circuits_.next_deadline(), search_.next_deadline(), dialer_.next_deadline(),
                   puncher_.next_deadline()});
}

void RelayDriver::sweep(Time now) {
  circuits_.trim();
  relayed_.sweep(now);
  mover_.sweep(now);
  dialer_.sweep(now);
  if (in_use_) puncher_.sweep(now);
  homes_ = home_relays(peer_.self, peer_.links);
  if (!relayed_.empty() && !peer_.self.is_leaf() && accepts_no_connections(peer_.self, peer_.links))
    look_for_home_relay(now);
}

// A peer with one relay is cut off when that relay dies. Only a dial tells which known peers accept
// connections, so random ones are tried: every second at first, then less often.
void RelayDriver::look_for_home_relay(Time now) {
  constexpr unsigned eager_tries = 30, lazy_every = 10;
  const auto roomy = [](const LinkInfo& link) { return leads_to_relay(link) && !link.crowded; };
  if (std::ranges::count_if(peer_.links.all(), roomy) >= std::ssize(homes_) && homes_.full()) {
    home_tries_ = 0;
    return;
  }
  const auto known = peer_.membership.passive();
  if (known.empty() || (++home_tries_ > eager_tries && home_tries_ % lazy_every != 0)) return;
  const KnownPeer& peer = known[rng_.index(known.size())];
  if ((peer.flags & wire::flag_relay) != 0 && !peer_.links.find(peer.id))
    dialer_.try_directly(now, peer.id, peer.addresses);
}

bool RelayDriver::uses(const LinkInfo& link) const {
  return circuits_.uses(link.id) || std::ranges::count(homes_, link.peer, &wire::RelayHint::id) > 0;
}

std::optional<LinkEvent> RelayDriver::next_event(Time now) {
  if (!has_events()) return std::nullopt;
  std::optional<LinkEvent> event{std::move(context_.events.front())};
  context_.events.pop_front();
  if (const auto* down = std::get_if<LinkDown>(&*event)) dialer_.on_circuit_down(now, down->link);
  in_use_ |= std::holds_alternative<LinkUp>(*event);
  return event;
}

bool RelayDriver::carry_out(Time now) {
  if (peer_.leaving) relayed_.leave();
  if (in_use_) divert_effects(now);
  while (relayed_.needs_flush() || circuits_.has_events()) {
    relayed_.flush(now);
    receive(now);
  }
  watch_written_carriers();
  if (has_events()) return true;
  if (in_use_) rename_moved_links();
  return false;
}

// Removes the sends and closes of links that are relayed or have ended. Carrying them out adds effects, so
// they are set aside first.
void RelayDriver::divert_effects(Time now) {
  const auto stays = [&](LinkId link) { return !began_relayed(link) || mover_.connection_of(link); };
  diverted_.clear();
  std::erase_if(peer_.fx.pending_sends(), [&](Send& send) {
    if (stays(send.link)) return false;
    diverted_.push_back(std::move(send));
    return true;
  });
  for (const Send& send : diverted_)
    relayed_.send(now, send, relayed_control_bytes_per_topic * peer_.directory.size());
  diverted_.clear();
  for (const auto& [link, why] : std::exchange(peer_.fx.pending_closes(), {}))
    if (stays(link))
      peer_.fx.close(link, why);
    else
      relayed_.close(now, link, why);
}

// What is left for such links goes to the connection that they have moved to, if that still exists.
void RelayDriver::rename_moved_links() {
  const auto ended = [&](LinkId& link) {
    if (began_relayed(link)) link = mover_.connection_of(link).value_or(link);
    return began_relayed(link);
  };
  std::erase_if(peer_.fx.pending_sends(), [&](Send& send) { return ended(send.link); });
  std::erase_if(peer_.fx.pending_closes(), [&](auto& close) { return ended(close.first); });
}

}  // namespace boato
