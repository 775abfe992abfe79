// SPDX-License-Identifier: Apache-2.0
#include "overlay/membership/link_monitor.hpp"

#include "overlay/base/check.hpp"
#include "overlay/effects/home_relays.hpp"
#include "overlay/membership/mutants.hpp"

#include <algorithm>
#include <array>
#include <utility>

namespace boato {
namespace {

// These bits keep the monitor's tokens apart from those of Liveness.
constexpr std::uint32_t helper_ping_token_bit = 0x80000000U;
constexpr std::uint32_t suspicion_token_bit = 0x40000000U;

// A peer with a worse local health is probably at fault itself, so it accuses no other peer.
constexpr std::uint32_t accuser_health_max = 3;

}  // namespace

void LinkMonitor::on(Time now, const LinkInfo& from, const wire::Ping& m, Effects& fx) {
  send_pong(from.id, m.token, fx);
  compare_roles(now, from, m.degree, m.roles, fx);
}

Duration LinkMonitor::on(Time now, const LinkInfo& from, const wire::Pong& m, Effects& fx) {
  const auto answered = [&](const Probe& p) { return p.ping_token == m.token && p.target == from.peer; };
  if (m.token != 0 && std::ranges::any_of(probes_, answered)) {
    confirm_alive(from.peer, fx);
    return Duration{0};
  }
  const Duration rtt = liveness_.on_pong(now, from.id, m.token);
  if (rtt.count() > 0) compare_roles(now, from, m.degree, m.roles, fx);
  return rtt;
}

void LinkMonitor::send_pong(LinkId to, std::uint32_t token, Effects& fx) const {
  fx.send(to, Flow::control, wire::Pong{token, active_.degree(), roles_of(to)});
}

std::uint32_t LinkMonitor::roles_of(LinkId link) const {
  const LinkInfo* info = context_.links.find(link);
  return (info && info->congested ? wire::role_congested : 0U) |
         (info && info->transfer.is_receiving ? wire::role_receiving : 0U) | (info ? info->reach : 0U) |
         (active_.find(link) ? wire::role_active : 0U) | (liveness_.busy(link) ? wire::role_used : 0U) |
         (context_.links.without_leaves() > context_.config.links_aim ? wire::role_crowded : 0U) |
         (accepts_no_connections(context_.self, context_.links) ? wire::role_hidden : 0U);
}

// Both ends must agree that they are neighbours.
void LinkMonitor::compare_roles(Time now, const LinkInfo& from, std::uint32_t their_degree,
                                std::uint32_t roles, Effects& fx) {
  if (stopped_) return;
  liveness_.set_used_there(from.id, (roles & wire::role_used) != 0);
  if (from.keep_alive > Duration{0}) return;
  const bool neighbour_there = (roles & wire::role_active) != 0;
  const bool neighbour_here = active_.set_degree(from.id, their_degree);
  if (!neighbour_here) {
    if (neighbour_there && !finder_.find(from.peer)) edges_.disconnect(now, from, CloseReason::full, fx);
    return;
  }
  // One keep-alive can cross a change in flight. Two in a row cannot.
  if (active_.count_disagreements(from.id, neighbour_there) < 2) return;
  edges_.remove(now, from.id);
  finder_.request(now, from.peer, from.addresses, wire::Want::normal, fx);
}

// The sender suspects the target. This peer pings the target if it is linked, and dials it otherwise.
void LinkMonitor::on(Time now, const LinkInfo& from, const wire::Probe& m, Effects& fx) {
  if (m.target.empty() || probes_.size() >= context_.config.helping_max) return;
  const wire::PeerSample& target = m.target[0];
  if (target.id == context_.self.id) return fx.send(from.id, Flow::control, wire::ProbeResult{m.token, true});
  Probe probe{.target = target.id,
              .requester = from.id,
              .token = m.token,
              .deadline = now + context_.config.answer_least};
  if (const LinkInfo* link = context_.links.find(target.id)) {
    // A PONG would wait behind the bytes that are arriving.
    if (link->transfer.is_receiving && now - link->last_heard < context_.config.answer_first)
      return fx.send(from.id, Flow::control, wire::ProbeResult{m.token, true});
    probe.ping_token = helper_ping_token_bit | context_.new_token();
    fx.send(link->id, Flow::control, wire::Ping{probe.ping_token, active_.degree(), roles_of(link->id)});
  } else if (!target.addresses.empty()) {
    fx.dial({target.id, target.addresses});
  } else {
    return;
  }
  probes_.push_back(probe);
}

void LinkMonitor::on(Time now, const LinkInfo& from, const wire::ProbeResult& m) {
  liveness_.on_probe_result(m.token, m.alive);
  const auto probe =
      std::ranges::find_if(probes_, [&](const Probe& p) { return p.own() && p.token == m.token; });
  if (probe == probes_.end()) return;
  if (m.alive) {
    probes_.erase(probe);
    return;
  }
  Helpers remaining;
  for (const LinkId helper : probe->helpers)
    if (helper != from.id) remaining.push_back(helper);
  probe->helpers = remaining;
  probe->shorten_if_hopeless(now);
}

// Once no attempt can still reach the target, a longer wait adds no information.
void LinkMonitor::Probe::shorten_if_hopeless(Time now) {
  if (!dialling && helpers.empty()) deadline = std::min(deadline, std::max(now, earliest_verdict));
}

void LinkMonitor::suspect(Time now, const LinkInfo& cut, Effects& fx) {
  const MembershipConfig& config = context_.config;
  if (probes_.size() >= config.helping_max) return;
  if (std::ranges::any_of(probes_, [&](const Probe& p) { return p.own() && p.target == cut.peer; })) return;
  Probe probe{.target = cut.peer,
              .token = suspicion_token_bit | context_.new_token(),
              .deadline = now + (config.answer_least + config.probe_within) * liveness_.health(),
              .earliest_verdict = now + config.refused_within * liveness_.health(),
              .dialling = !cut.addresses.empty()};
  if (probe.dialling) fx.dial({cut.peer, cut.addresses});
  probe.helpers = request_probes(cut, probe.token, fx);
  probes_.push_back(probe);
}

// Sends PROBE to a few random neighbours, and returns them.
LinkMonitor::Helpers LinkMonitor::request_probes(const LinkInfo& target, std::uint32_t token, Effects& fx) {
  std::array<LinkId, 16> candidates;
  std::size_t count = 0;
  for (const ActivePeer& neighbour : active_.all())
    if (neighbour.link != target.id && active_.is_full_peer(neighbour) && count < candidates.size())
      candidates[count++] = neighbour.link;
  context_.rng().shuffle(std::span{candidates}.first(count));
  Helpers helpers;
  for (std::size_t i = 0; i < std::min({count, context_.config.helpers, helpers_max}); ++i)
    helpers.push_back(candidates[i]);
  wire::Probe m;
  m.token = token;
  m.target.push_back(sample_of(target));
  fx.count(Counter::probes);
  fx.send(helpers.span(), Flow::control, m);
  return helpers;
}

// Answers and ends all probes of this target that other peers have requested.
void LinkMonitor::answer_requesters(const PeerId& target, bool alive, Effects& fx) {
  const auto requested = [&](const Probe& p) { return p.target == target && !p.own(); };
  for (const Probe& probe : probes_)
    if (requested(probe)) fx.send(probe.requester, Flow::control, wire::ProbeResult{probe.token, alive});
  std::erase_if(probes_, requested);
}

void LinkMonitor::confirm_alive(const PeerId& peer, Effects& fx) {
  answer_requesters(peer, true, fx);
  std::erase_if(probes_, [&](const Probe& p) { return p.target == peer; });
}

void LinkMonitor::declare_dead(Time now, const PeerId& peer) {
  healer_.on_peer_lost(now, peer);
  finder_.end_request(peer);
  if (deaths_.size() < context_.config.passive_max) deaths_.push_back(peer);
}

CloseReason LinkMonitor::local_close_reason(LinkId link, CloseReason why) const {
  if (BOATO_MUTANT(mutant::peer_declared_dead_accuses_others)) return why;
  const bool declared_by_peer = why == CloseReason::dead && !liveness_.gave_up(link);
  return declared_by_peer ? CloseReason::timeout : why;
}

void LinkMonitor::on_link_down(LinkId link) {
  std::erase_if(probes_, [&](const Probe& p) { return !p.own() && p.requester == link; });
}

void LinkMonitor::on_dial_failed(Time now, const PeerId& peer, Effects& fx) {
  answer_requesters(peer, false, fx);
  for (Probe& probe : probes_)
    if (probe.target == peer && std::exchange(probe.dialling, false)) probe.shorten_if_hopeless(now);
}

void LinkMonitor::on_deadline(Time now, Effects& fx) {
  if (now > expected_wakeup_) liveness_.on_lateness(now - expected_wakeup_);
  run_liveness(now, fx);
  expire_probes(now, fx);
}

void LinkMonitor::run_liveness(Time now, Effects& fx) {
  liveness_.on_deadline(now, steps_);
  for (const LivenessStep& step : steps_) {
    const LinkInfo* link = context_.links.find(step.link);
    if (!link) continue;
    switch (step.kind) {
      case LivenessStep::Kind::ping:
        fx.send(step.link, Flow::control, wire::Ping{step.token, active_.degree(), roles_of(step.link)});
        break;
      case LivenessStep::Kind::probe:
        if (link->keep_alive == Duration{0}) request_probes(*link, step.token, fx);
        break;
      case LivenessStep::Kind::dead: fx.close(step.link, CloseReason::dead); break;
      case LivenessStep::Kind::stuck: fx.close(step.link, CloseReason::timeout); break;
    }
  }
}

void LinkMonitor::expire_probes(Time now, Effects& fx) {
  for (std::size_t i = probes_.size(); i-- > 0;) {
    if (now < probes_[i].deadline) continue;
    const Probe probe = probes_[i];
    probes_.erase(probes_.begin() + static_cast<std::ptrdiff_t>(i));
    if (!probe.own())
      fx.send(probe.requester, Flow::control, wire::ProbeResult{probe.token, false});
    else if (liveness_.health() <= accuser_health_max && !context_.links.is_congested())
      declare_dead(now, probe.target);
  }
}

Time LinkMonitor::next_deadline() const {
  Time at = liveness_.next_deadline();
  for (const Probe& probe : probes_) at = std::min(at, probe.deadline);
  return at;
}

void LinkMonitor::stop() {
  stopped_ = true;
  probes_.clear();
}

void LinkMonitor::check_invariants() const { BOATO_CHECK(probes_.size() <= context_.config.helping_max); }

}  // namespace boato
