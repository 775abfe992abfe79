// SPDX-License-Identifier: Apache-2.0
#include "overlay/membership/link_lifecycle.hpp"

#include <chrono>

namespace boato {
namespace {

constexpr Duration cooldown_after_violation = std::chrono::seconds{60};

}  // namespace

void LinkLifecycle::on_link_up(Time now, const LinkInfo& link, Effects& fx) {
  monitor_.confirm_alive(link.peer, fx);
  const SeedDialer::Arrival arrival = seeds_.on_link_up(link);
  dial_failures_.on_link_up(link.peer);
  const bool was_lost = passive_.lost().find(link.peer) != nullptr;
  passive_.observe(now, link);
  // A peer that was out of reach may know other peers than this one does, so the two shuffle at once.
  if (const auto* request = finder_.on_link_up(now, link, fx)) {
    if (was_lost && request->want == wire::Want::heal) passive_.shuffle(now, link.id, fx);
  } else if (arrival.seed && active_.below_minimum()) {
    join_.send_join(now, link, fx);
  } else if (context_.self.is_leaf()) {
    if (active_.empty()) finder_.request(now, link.peer, link.addresses, wire::Want::normal, fx);
  } else if (arrival.seed_was_down || (arrival.redialled && link.dialed)) {
    const wire::Want want = arrival.seed_was_down ? wire::Want::heal : wire::Want::normal;
    finder_.request(now, link.peer, link.addresses, want, fx);
    passive_.shuffle(now, link.id, fx);
  }
}

void LinkLifecycle::on_link_down(Time now, const LinkInfo& link, CloseReason why, Effects& fx) {
  splicer_.on_link_down(now, link.id, fx);
  finder_.on_link_down(link.id);
  monitor_.on_link_down(link.id);
  if (link.leads_to_leaf()) return;  // Its parent decides whether it has failed.
  const bool was_neighbour = active_.remove(link.id);
  if (was_neighbour) finder_.on_neighbour_removed(now);
  const auto restore_edge = [&] {
    if (was_neighbour) finder_.request(now, link.peer, link.addresses, wire::Want::normal, fx);
  };
  switch (why) {
    case CloseReason::leaving:
      seeds_.on_departure(now, link, was_neighbour);
      passive_.forget(link.peer);
      break;
    case CloseReason::protocol:
    case CloseReason::denied:
      passive_.forget(link.peer);
      finder_.start_cooldown(now, link.peer, cooldown_after_violation);
      break;
    case CloseReason::dead:
      on_link_failed(now, link, was_neighbour);
      monitor_.declare_dead(now, link.peer);
      break;
    case CloseReason::cut:
      if (!link.dialed && link.last_heard == link.since && !was_neighbour)
        break;  // The peer gave up a slow handshake.
      on_link_failed(now, link, was_neighbour);
      if (was_neighbour || !mass_failure_.ongoing(now)) monitor_.suspect(now, link, fx);
      restore_edge();
      break;
    case CloseReason::duplicate:  // The edge belonged to the old link, so it must be agreed again.
    case CloseReason::timeout:
      passive_.observe(now, link);
      restore_edge();
      break;
    default:
      passive_.observe(now, link);
      if (was_neighbour) finder_.start_cooldown(now, link.peer, context_.config.relink_after);
      break;
  }
}

void LinkLifecycle::on_link_failed(Time now, const LinkInfo& link, bool was_neighbour) {
  seeds_.on_departure(now, link, was_neighbour);
  passive_.observe(now, link);
  if (was_neighbour) passive_.on_neighbour_failed(now);
  mass_failure_.on_link_failed(now);
}

void LinkLifecycle::on_dial_failed(Time now, const DialWish& dial, Effects& fx) {
  seeds_.on_dial_failed(now, dial);
  if (dial.peer == PeerId{}) return;
  if (!context_.links.find(dial.peer)) dial_failures_.on_dial_failed(now, dial.peer);
  finder_.end_request(dial.peer);
  healer_.on_peer_lost(now, dial.peer);
  monitor_.on_dial_failed(now, dial.peer, fx);
  finder_.retry_by(now);
}

void LinkLifecycle::on(Time now, const LinkInfo& from, const wire::Disconnect& m) {
  passive_.learn(now, m.samples.span());
  finder_.end_request(from.peer);
  const auto why = static_cast<CloseReason>(m.reason);
  if (why == CloseReason::leaving) seeds_.on_departure(now, from, active_.find(from.peer) != nullptr);
  edges_.remove(now, from.id);
  finder_.start_cooldown(
      now, from.peer, why == CloseReason::protocol ? cooldown_after_violation : context_.config.relink_after);
  if (why == CloseReason::leaving) passive_.forget(from.peer);
}

}  // namespace boato
