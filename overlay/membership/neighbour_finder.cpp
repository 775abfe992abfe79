// SPDX-License-Identifier: Apache-2.0
#include "overlay/membership/neighbour_finder.hpp"

#include "overlay/base/check.hpp"

#include <algorithm>

namespace boato {

bool NeighbourFinder::request(Time now, const PeerId& peer, const wire::AddressList& addresses,
                              wire::Want want, Effects& fx) {
  if (peer == context_.self.id || active_.find(peer) || requests_.size() >= context_.config.asks_max)
    return false;
  if (Request* pending = edit(peer)) {
    // A splice or a healing attempt replaces the purpose of a pending request.
    if (want == wire::Want::normal) return false;
    pending->want = want;
    if (pending->link != LinkId{}) send_request(pending->link, want, fx);
    return true;
  }
  const LinkInfo* link = context_.links.find(peer);
  if (!link && addresses.empty()) return false;
  requests_.push_back({peer, link ? link->id : LinkId{}, now + context_.config.ask_within, want});
  if (link)
    send_request(link->id, want, fx);
  else
    fx.dial({peer, addresses});
  return true;
}

void NeighbourFinder::expect_answer(Time now, const LinkInfo& link) {
  if (active_.find(link.peer) || find(link.peer) || requests_.size() >= context_.config.asks_max) return;
  requests_.push_back({link.peer, link.id, now + context_.config.ask_within, wire::Want::normal});
}

void NeighbourFinder::send_request(LinkId link, wire::Want want, Effects& fx) const {
  if (want == wire::Want::normal && active_.below_minimum()) want = wire::Want::urgent;
  fx.send(link, Flow::control, wire::Neighbor{want, active_.degree()});
}

void NeighbourFinder::end_request(const PeerId& peer) {
  std::erase_if(requests_, [&](const Request& r) { return r.peer == peer; });
}

void NeighbourFinder::expire_requests(Time now) {
  std::erase_if(requests_, [&](const Request& r) { return r.deadline <= now; });
}

const NeighbourFinder::Request* NeighbourFinder::find(const PeerId& peer) const {
  const auto at = std::ranges::find(requests_, peer, &Request::peer);
  return at != requests_.end() ? &*at : nullptr;
}

NeighbourFinder::Request* NeighbourFinder::edit(const PeerId& peer) {
  return const_cast<Request*>(find(peer));
}

bool NeighbourFinder::awaits_answer_on(LinkId link) const {
  return std::ranges::find(requests_, link, &Request::link) != requests_.end();
}

void NeighbourFinder::start_cooldown(Time now, const PeerId& peer, Duration length) {
  std::erase_if(cooldowns_, [&](const Cooldown& c) { return c.until <= now || c.peer == peer; });
  if (cooldowns_.size() >= context_.config.rests_max) cooldowns_.erase(cooldowns_.begin());
  cooldowns_.push_back({peer, now + length});
}

bool NeighbourFinder::in_cooldown(Time now, const PeerId& peer) const {
  const auto at = std::ranges::find(cooldowns_, peer, &Cooldown::peer);
  return at != cooldowns_.end() && now < at->until;
}

// The first fill waits for the random walks of the join, because those do not change the degrees of other
// peers.
void NeighbourFinder::start(Time now) {
  next_fill_ = now + context_.rng().jitter(context_.config.fill_first);
}

const NeighbourFinder::Request* NeighbourFinder::on_link_up(Time now, const LinkInfo& link, Effects& fx) {
  Request* pending = edit(link.peer);
  if (!pending) return nullptr;
  pending->link = link.id;
  pending->deadline = now + context_.config.ask_within;
  send_request(link.id, pending->want, fx);
  return pending;
}

void NeighbourFinder::on_link_down(LinkId link) {
  std::erase_if(requests_, [&](const Request& r) { return r.link == link; });
}

void NeighbourFinder::on_neighbour_added() {
  if (!active_.below_target()) next_fill_ = never;
  if (!active_.below_minimum()) seeds_.stop_joining();
}

void NeighbourFinder::on_neighbour_removed(Time now) {
  fill_backoff_ = Duration{0};
  if (active_.below_target()) next_fill_ = std::min(next_fill_, now);
  if (active_.below_minimum()) seeds_.join_by(now + context_.config.join_retry);
}

void NeighbourFinder::retry_by(Time deadline) {
  if (active_.below_minimum()) next_fill_ = std::min(next_fill_, deadline);
}

void NeighbourFinder::fill(Time now, Effects& fx) {
  if (now < next_fill_) return;
  next_fill_ = never;
  if (!active_.below_target()) return;
  const MembershipConfig& config = context_.config;
  const bool urgent = active_.below_minimum();
  fill_backoff_ = urgent || fill_backoff_ == Duration{0} ? config.fill_every
                                                         : std::min(2 * fill_backoff_, config.fill_every_max);
  next_fill_ = now + context_.rng().jitter(fill_backoff_);

  // Two requests at a time avoid overshooting the target. A peer below its minimum sends all requests at
  // once.
  const std::size_t missing = active_.target() - active_.degree();
  std::size_t wanted = urgent ? missing : std::min<std::size_t>(missing, 2);
  // After a mass failure, most known peers are dead.
  const bool mass_failure = mass_failure_.ongoing(now);
  if (mass_failure) wanted = 2 * missing;
  if (active_.empty()) wanted = context_.self.is_leaf() ? 2 : config.asks_lonely_max;
  // A linked peer costs a leaf no handshake.
  if (context_.self.is_leaf() && context_.links.size() > 0)
    if (const LinkInfo& link = context_.links.all()[context_.rng().index(context_.links.size())];
        may_advertise(link.flags) && !in_cooldown(now, link.peer) &&
        request(now, link.peer, link.addresses, wire::Want::normal, fx))
      return;
  if (wanted <= requests_.size()) return;

  std::size_t more = std::min(wanted, config.asks_max) - requests_.size();
  while (more > 0 && request_one_of(now, passive_.known(), mass_failure, fx)) --more;
  if (!active_.empty()) return;
  // An isolated peer also tries the lost peers and the seeds.
  while (more > 0 && request_one_of(now, passive_.lost(), true, fx)) --more;
  seeds_.resume_joining(now);
}

// Returns false if no candidate can be asked at this time. Candidates with fresh evidence come first.
bool NeighbourFinder::request_one_of(Time now, const PeerSet& candidates, bool newest_first, Effects& fx) {
  const auto peers = candidates.all();
  if (peers.empty()) return false;
  const auto fresh = [&](const KnownPeer& peer) { return now - peer.heard <= context_.config.stale_after; };
  const KnownPeer* best = nullptr;
  const auto beats_best = [&](const KnownPeer& peer) {
    if (!best) return true;
    if (fresh(peer) != fresh(*best)) return fresh(peer);
    return newest_first && peer.heard > best->heard;
  };
  const std::size_t first = context_.rng().index(peers.size());
  for (std::size_t i = 0; i < peers.size(); ++i) {
    const KnownPeer& candidate = peers[(first + i) % peers.size()];
    if (in_cooldown(now, candidate.id) || find(candidate.id) || active_.find(candidate.id)) continue;
    if (!beats_best(candidate)) continue;
    best = &candidate;
    if (!newest_first && fresh(candidate)) break;
  }
  return best && request(now, best->id, best->addresses, wire::Want::normal, fx);
}

Time NeighbourFinder::next_deadline() const {
  Time at = next_fill_;
  for (const Request& pending : requests_) at = std::min(at, pending.deadline);
  return at;
}

void NeighbourFinder::check_invariants() const {
  BOATO_CHECK(requests_.size() <= context_.config.asks_max && cooldowns_.size() <= context_.config.rests_max);
}

}  // namespace boato
