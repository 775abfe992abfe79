// SPDX-License-Identifier: Apache-2.0
#include "overlay/membership/passive_view.hpp"

#include "overlay/base/address_kinds.hpp"
#include "overlay/base/check.hpp"

#include <algorithm>
#include <chrono>

namespace boato {
namespace {

constexpr std::size_t neighbours_per_shuffle = 3;

}  // namespace

void PassiveView::learn(Time now, const wire::PeerSample& sample) {
  if (sample.id == context_.self.id || !may_advertise(sample) || (sample.flags & wire::flag_leaving) ||
      active_.find(sample.id))
    return;
  const KnownPeer peer{sample.id, sample.incarnation, now - std::chrono::seconds{sample.age_s}, sample.flags,
                       sample.addresses};
  if (now - peer.heard > context_.config.ghost_life) return;
  if (const KnownPeer* given_up = lost_.find(sample.id)) {
    // Only evidence from after the loss, or a later incarnation, brings a lost peer back.
    if (peer.heard <= given_up->heard && peer.incarnation <= given_up->incarnation) return;
    lost_.remove(sample.id);
  }
  if (const auto evicted = known_.put(peer)) lost_.put(*evicted);
}

void PassiveView::learn(Time now, std::span<const wire::PeerSample> samples) {
  for (const wire::PeerSample& one : samples) learn(now, one);
}

void PassiveView::observe(Time now, const LinkInfo& link) {
  lost_.remove(link.peer);
  // A link shows which process runs now, even if an earlier one had a higher incarnation.
  if (const KnownPeer* known = known_.find(link.peer); known && known->incarnation > link.incarnation)
    known_.remove(link.peer);
  learn(now, sample_of(link));
}

void PassiveView::on_neighbour_added(const PeerId& peer) {
  known_.remove(peer);
  lost_.remove(peer);
}

void PassiveView::mark_lost(Time now, const PeerId& peer) {
  auto removed = known_.remove(peer);
  if (!removed || lost_.find(peer)) return;
  removed->heard = now;
  lost_.put(*removed);
}

template <std::size_t Max>
void PassiveView::sample(Time now, const PeerId& receiver, std::size_t neighbours,
                         wire::List<wire::PeerSample, Max>& out) const {
  const LinkInfo* to = context_.links.find(receiver);
  const auto append = [&](wire::PeerSample entry) {
    if (to && to->other_host) entry.addresses = without_loopback(entry.addresses);
    out.push_back(entry);
  };
  const auto offer = [&](const KnownPeer& peer) {
    if (!out.full() && peer.id != receiver && std::ranges::count(out, peer.id, &wire::PeerSample::id) == 0)
      append(to_sample(now, peer));
  };
  if (const wire::PeerSample own = sample_of(context_.self); may_advertise(own)) append(own);

  const auto active = active_.all();
  const std::size_t first = active.empty() ? 0 : context_.rng().index(active.size());
  for (std::size_t i = 0; i < std::min(neighbours, active.size()); ++i) {
    const LinkInfo* link = context_.links.find(active[(first + i) % active.size()].link);
    if (link && !link->addresses.empty() && may_advertise(link->flags))
      offer({link->peer, link->incarnation, link->last_heard, link->flags, link->addresses});
  }

  const auto passive = known_.all();
  if (passive.size() <= Max) {
    for (const KnownPeer& peer : passive) offer(peer);
    return;
  }
  for (std::size_t tries = 0; tries < 3 * Max && !out.full(); ++tries)
    offer(passive[context_.rng().index(passive.size())]);
}
template void PassiveView::sample(Time, const PeerId&, std::size_t,
                                  decltype(wire::Disconnect::samples)&) const;
template void PassiveView::sample(Time, const PeerId&, std::size_t, decltype(wire::Samples::samples)&) const;

void PassiveView::start(Time now) {
  shuffle_often_until(now + context_.config.young);
  next_shuffle_ = now + context_.rng().jitter(context_.config.shuffle_every_young);
}

void PassiveView::shuffle(Time now, LinkId link, Effects& fx) const {
  const LinkInfo* to = context_.links.find(link);
  if (!to) return;
  wire::Shuffle m;
  sample(now, to->peer, neighbours_per_shuffle, m.samples);
  fx.count(Counter::shuffles);
  fx.send(link, Flow::control, m);
}

void PassiveView::on(Time now, const LinkInfo& from, const wire::Shuffle& m, Effects& fx) {
  wire::ShuffleReply reply;
  sample(now, from.peer, neighbours_per_shuffle, reply.samples);
  fx.send(from.id, Flow::control, reply);
  learn(now, m.samples.span());
}

void PassiveView::on_deadline(Time now, Effects& fx) {
  if (now < next_shuffle_) return;
  if (const ActivePeer* neighbour = active_.random([](const ActivePeer&) { return true; }))
    shuffle(now, neighbour->link, fx);
  const MembershipConfig& config = context_.config;
  next_shuffle_ =
      now + context_.rng().jitter(now < frequent_until_ ? config.shuffle_every_young : config.shuffle_every);
}

void PassiveView::check_invariants() const {
  BOATO_CHECK(known_.size() <= context_.config.passive_max && lost_.size() <= context_.config.ghosts_max);
#ifdef BOATO_INVARIANTS
  BOATO_CHECK(!known_.find(context_.self.id) && !lost_.find(context_.self.id));
  for (const ActivePeer& neighbour : active_.all()) BOATO_CHECK(!known_.find(neighbour.peer));
  for (const KnownPeer& peer : known_.all()) BOATO_CHECK(!lost_.find(peer.id));
#endif
}

}  // namespace boato
