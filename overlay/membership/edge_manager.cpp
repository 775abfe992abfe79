// SPDX-License-Identifier: Apache-2.0
#include "overlay/membership/edge_manager.hpp"

#include "overlay/base/check.hpp"
#include "overlay/membership/mutants.hpp"

#include <algorithm>

namespace boato {

bool EdgeManager::add(const LinkInfo& link, std::uint32_t their_degree) {
  finder_.end_request(link.peer);
  if (active_.set_degree(link.id, their_degree)) return true;
  if (!active_.add(link, their_degree)) return false;
  passive_.on_neighbour_added(link.peer);
  liveness_.set_active(link.id, true);
  finder_.on_neighbour_added();
  return true;
}

void EdgeManager::remove(Time now, LinkId link) {
  if (!active_.remove(link)) return;
  liveness_.set_active(link, false);
  if (const LinkInfo* info = context_.links.find(link)) passive_.observe(now, *info);
  finder_.on_neighbour_removed(now);
}

bool EdgeManager::accept(Time now, const LinkInfo& from, std::uint32_t their_degree, Effects& fx) {
  if (!add(from, their_degree)) {
    refuse(now, from, fx);
    return false;
  }
  fx.send(from.id, Flow::control, wire::Accept{active_.degree()});
  return true;
}

void EdgeManager::refuse(Time now, const LinkInfo& from, Effects& fx) const {
  wire::Refuse m;
  passive_.sample(now, from.peer, /*neighbours=*/4, m.samples);
  fx.send(from.id, Flow::control, m);
}

void EdgeManager::send_disconnect(Time now, const LinkInfo& link, CloseReason why, Effects& fx) const {
  wire::Disconnect m;
  m.reason = static_cast<std::uint8_t>(why);
  passive_.sample(now, link.peer, /*neighbours=*/why == CloseReason::leaving ? 4 : 2, m.samples);
  fx.send(link.id, Flow::control, m);
}

void EdgeManager::disconnect(Time now, const LinkInfo& link, CloseReason why, Effects& fx) {
  send_disconnect(now, link, why, fx);
  remove(now, link.id);
  finder_.start_cooldown(now, link.peer, context_.config.relink_after);
}

void EdgeManager::evict(Time now, const ActivePeer& neighbour, Effects& fx) {
  if (const LinkInfo* link = context_.links.find(neighbour.link))
    disconnect(now, *link, CloseReason::full, fx);
}

// Only a neighbour above its target is evicted, because it can spare the edge.
void EdgeManager::make_room(Time now, Effects& fx) {
  if (active_.below_cap()) return;
  const auto neighbours = active_.all();
  auto victim = std::ranges::max_element(neighbours, {}, &ActivePeer::degree);
  if (BOATO_MUTANT(mutant::poorly_connected_neighbour_evicted))
    victim = std::ranges::min_element(neighbours, {}, &ActivePeer::degree);
  else if (victim->degree <= context_.config.active_target)
    return;
  BOATO_CHECK(victim->degree > context_.config.active_target);
  evict(now, *victim, fx);
}

void EdgeManager::leave(Time now, Effects& fx) {
  for (const LinkInfo& link : context_.links.all()) send_disconnect(now, link, CloseReason::leaving, fx);
  active_.clear();
  finder_.clear();
}

void EdgeManager::trim(Time now, Effects& fx) {
  if (now < next_trim_) return;
  if (const ActivePeer* surplus = active_.select_surplus(now)) evict(now, *surplus, fx);
  schedule_trim(now);
}

}  // namespace boato
