// SPDX-License-Identifier: Apache-2.0
#include "overlay/membership/join_protocol.hpp"

#include "overlay/base/address_kinds.hpp"
#include "overlay/base/check.hpp"

#include <algorithm>

namespace boato {

void JoinProtocol::contact_seed(Time now, Effects& fx) {
  const LinkInfo* linked = seeds_.dial_next(fx);
  if (linked && active_.below_minimum()) send_join(now, *linked, fx);
}

// JOIN also goes to a seed that is a neighbour already, because it brings walks and samples.
void JoinProtocol::send_join(Time now, const LinkInfo& seed, Effects& fx) {
  finder_.expect_answer(now, seed);
  if (context_.is_guest()) return finder_.send_request(seed.id, wire::Want::normal, fx);
  wire::Join m;
  m.self.push_back(sample_of(context_.self));
  if (seed.other_host) m.self[0].addresses = without_loopback(context_.self.addresses);
  fx.send(seed.id, Flow::control, m);
}

void JoinProtocol::on(Time now, const LinkInfo& from, const wire::Join& m, Effects& fx) {
  if (m.self.empty() || m.self[0].id != from.peer || !admit(now, from)) return;
  passive_.observe(now, from);
  wire::Samples answer;
  passive_.sample(now, from.peer, context_.config.active_target, answer.samples);
  fx.send(from.id, Flow::control, answer);
  if (active_.below_target()) finder_.request(now, from.peer, from.addresses, wire::Want::normal, fx);
  if (may_advertise(m.self[0])) start_walks(from, m.self, fx);
}

// Limits the rate of each newcomer's JOINs, and the number of newcomers. A newcomer that is ignored tries
// again.
bool JoinProtocol::admit(Time now, const LinkInfo& from) {
  const auto earlier = std::ranges::find(newcomers_, from.peer, &Newcomer::peer);
  if (earlier != newcomers_.end()) {
    if (now - earlier->answered_at < context_.config.join_retry / 2) return false;
    newcomers_.erase(earlier);
  }
  if (newcomers_.size() >= context_.config.served_max) return false;
  newcomers_.push_back({from.peer, from.id, now});
  return true;
}

void JoinProtocol::start_walks(const LinkInfo& from, const wire::OneSample& origin, Effects& fx) const {
  for (std::uint32_t i = 0; i < context_.config.walks; ++i) {
    const ActivePeer* next = active_.random([&](const ActivePeer& neighbour) {
      return neighbour.link != from.id && active_.is_full_peer(neighbour);
    });
    if (!next) return;
    fx.send(next->link, Flow::control, wire::Walk{origin, context_.config.walk_steps - 1});
  }
}

void JoinProtocol::on(Time now, const LinkInfo& from, const wire::Samples& m, Effects& fx) {
  const bool solicited = finder_.find(from.peer) || active_.find(from.peer);
  if (!solicited) return;
  passive_.learn(now, m.samples.span());
  if (!active_.empty()) return;
  // A peer learns the topics from its first neighbour. It asks for one at once, because a walk takes eight
  // hops.
  if (const KnownPeer* first = passive_.known().random(context_.rng()))
    finder_.request(now, first->id, first->addresses, wire::Want::normal, fx);
}

void JoinProtocol::on(Time now, const LinkInfo& from, const wire::Walk& m, Effects& fx) {
  if (m.origin.empty() || m.origin[0].id == context_.self.id || m.origin[0].addresses.empty()) return;
  if (!active_.find(from.id)) return;  // A walk follows the edges of the overlay.
  const wire::PeerSample& origin = m.origin[0];
  passive_.learn(now, origin);
  const auto leads_onward = [&](const ActivePeer& neighbour) {
    return neighbour.link != from.id && neighbour.peer != origin.id && active_.is_full_peer(neighbour);
  };
  if (const ActivePeer* next = m.steps > 0 ? active_.random(leads_onward) : nullptr)
    fx.send(next->link, Flow::control,
            wire::Walk{m.origin, std::min(m.steps, context_.config.walk_steps) - 1});
  else
    end_walk(now, origin, fx);
}

void JoinProtocol::end_walk(Time now, const wire::PeerSample& origin, Effects& fx) {
  if (active_.find(origin.id) || context_.is_guest()) return;
  if (finder_.expected_degree() < active_.target())
    finder_.request(now, origin.id, origin.addresses, wire::Want::normal, fx);
  else
    splicer_.begin(now, origin, /*answer_owed=*/false, fx);
}

void JoinProtocol::on_deadline(Time now, Effects& fx) {
  release_newcomers(now, fx);
  if (!seeds_.join_due(now)) return;
  contact_seed(now, fx);
  seeds_.schedule_next_join(now);
}

// Thousands of newcomers can pass through one seed, so the seed releases each link that has no use.
void JoinProtocol::release_newcomers(Time now, Effects& fx) {
  std::erase_if(newcomers_, [&](const Newcomer& newcomer) {
    if (now - newcomer.answered_at < context_.config.served_after) return false;
    // A newcomer soon uses its first link as a finger. If the seed is crowded, it must find another one.
    const bool needed_there = liveness_.used_there(newcomer.link) &&
                              context_.links.without_leaves() <= 2 * context_.config.links_aim;
    const bool needed_here = edges_.uses(newcomer.link) || liveness_.busy(newcomer.link);
    const LinkInfo* link = context_.links.find(newcomer.link);
    if (link && !needed_here && !needed_there) edges_.disconnect(now, *link, CloseReason::full, fx);
    return true;
  });
}

Time JoinProtocol::next_deadline() const {
  Time at = never;
  for (const Newcomer& newcomer : newcomers_)
    at = std::min(at, newcomer.answered_at + context_.config.served_after);
  return at;
}

void JoinProtocol::check_invariants() const { BOATO_CHECK(newcomers_.size() <= context_.config.served_max); }

}  // namespace boato
