// SPDX-License-Identifier: Apache-2.0
#include "tools/sim/world/stepper.hpp"

#include "overlay/membership/directory.hpp"
#include "overlay/membership/membership.hpp"
#include "overlay/stream/event_cache.hpp"

#include <algorithm>
#include <string>

namespace boato::sim {
namespace {

constexpr std::uint32_t timer_repeats_max = 1000;
constexpr Duration spinning_timer_delay = std::chrono::milliseconds{10};
constexpr std::uint32_t peers_that_fit_cache = 200;

Time process_deadline(const SimPeer& peer) {
  return peer.whole() ? peer.whole()->next_deadline() : peer.core().next_deadline();
}

std::string overdue_module(const PeerCore& core, Time now) {
  if (core.membership().next_deadline() <= now) return "membership";
  if (core.directory().next_deadline() <= now) return "directory";
  if (core.cache().next_deadline() <= now) return "cache";
  return "a topic, the dialer or the ledger";
}

template <class T>
void prefetch_object(const T* object) {
  for (std::size_t offset = 0; object && offset < sizeof(T); offset += 64)
    __builtin_prefetch(reinterpret_cast<const char*>(object) + offset);
}

}  // namespace

void Stepper::drain(const SimPeer& peer) {
  if (peer.core().has_effects()) peer.core().drain(EffectSink{targets_, peer});
}

void Stepper::finish_step(const SimPeer& peer) {
  if (peer.whole() && peer.whole()->has_closed()) return cluster_.folders.store_changes(peer);
  if (WholePeer* whole = peer.whole())
    whole->step();
  else
    drain(peer);
  cluster_.folders.store_changes(peer);
  ++steps_;
  const std::uint32_t check_every = cluster_.options.check_every;
  if (check_every != 0 && steps_ % check_every == 0) peer.core().check_invariants();
  set_timer(peer);
}

void Stepper::on_timer(const SimPeer& peer) {
  Timer& timer = timers_[peer.index()];
  const Time now = cluster_.now();
  if (!peer.up() || peer.paused() || timer.due != now) return;
  timer.due = never;
  const Time local = peer.now();
  if (process_deadline(peer) > local) return set_timer(peer);
  timer.repeats = timer.last_wake == now ? timer.repeats + 1 : 0;
  timer.last_wake = now;
  if (timer.repeats > timer_repeats_max) {
    targets_.checkers.reporter().violation(
        "clock", peer.index(),
        "repeatedly sets a timer for the same instant (" + overdue_module(peer.core(), local) + ")");
    return plan_wake(peer, now + spinning_timer_delay);
  }
  if (!peer.whole() && peer.core().next_deadline() <= local) peer.core().on_deadline(local);
  finish_step(peer);
}

void Stepper::set_timer(const SimPeer& peer) {
  const Time when = peer.clock().to_world(process_deadline(peer));
  if (when < timers_[peer.index()].due) plan_wake(peer, when);
}

void Stepper::clear_timer(const SimPeer& peer) {
  timers_.resize(cluster_.peers.size());
  timers_[peer.index()].due = never;
}

void Stepper::plan_wake(const SimPeer& peer, Time when) {
  timers_[peer.index()].due = when;
  cluster_.scheduler.plan(when, Happening::timer, peer.index());
}

// In a large world, nothing of a peer is in the cache when its step begins. The chain of slot, connection,
// peer and core is therefore loaded ahead, one link during each of the four preceding entries.
void Stepper::prefetch() const {
  const auto upcoming = cluster_.scheduler.heap().next();
  if (cluster_.peers.size() <= peers_that_fit_cache || upcoming.size() < 4) return;
  const Transport& transport = cluster_.network.transport();
  const auto peer_of = [&](const EventHeap::Entry& entry) -> const SimPeer* {
    if (entry.what == Happening::timer) return &cluster_.peers[entry.subject];
    return entry.what == Happening::arrival ? &cluster_.peers[transport.receiver(entry.subject)] : nullptr;
  };
  if (upcoming[3].what == Happening::arrival) prefetch_object(transport.slot_at(upcoming[3].subject));
  if (upcoming[2].what == Happening::arrival) prefetch_object(transport.connection_of(upcoming[2].subject));
  prefetch_object(peer_of(upcoming[1]));
  const EventHeap::Entry& first = upcoming[0];
  if (first.what == Happening::timer && timers_[first.subject].due != first.at) return;
  if (const SimPeer* peer = peer_of(first); peer && peer->up()) peer->core().prefetch();
}

}  // namespace boato::sim
