// SPDX-License-Identifier: Apache-2.0
// How simulated peers come, start, end and go on.
#include "overlay/base/bytes.hpp"
#include "tools/sim/world/world.hpp"

#include <algorithm>

namespace boato::sim {

namespace {
constexpr Duration leave_within = std::chrono::seconds{1};
}

std::uint32_t World::add_peer() {
  const auto index = static_cast<std::uint32_t>(peers_.size());
  SimPeer& p = peers_.emplace_back();
  p.name = "sim-" + std::to_string(index);
  reach_.add_peer();
  p.self.flags = wire::flag_lifecycle | wire::flag_circuits | wire::flag_relay;
  if (reach_.listens(index))
    p.self.addresses.push_back(address_of(index));
  else
    p.self.flags |= wire::flag_no_inbound;
  p.self.name = p.name;
  p.self.network = network_;
  p.self.crypto = &crypto_;
  p.self.secret = &p.secret;
  conditions_.add_peer();
  draw_key(index);
  return index;
}

void World::draw_key(std::uint32_t peer) {
  SimPeer& p = peers_[peer];
  Rng keys = rng_.fork("peer");
  for (auto& byte : p.key_seed) byte = static_cast<std::uint8_t>(keys.next());
  crypto_.sign_keypair(p.key_seed, p.self.id, p.secret);
  ghost_.add_peer(peer, p.self.id);
  by_place_.emplace(std::ranges::lower_bound(by_place_, std::pair{ring_place(p.self.id), std::uint32_t{0}}),
                    ring_place(p.self.id), peer);
}

void World::lose_key(std::uint32_t peer) {
  if (!peers_[peer].core) draw_key(peer);
}

std::uint32_t World::peer_of(const PeerId& id) const {
  const auto it = std::ranges::lower_bound(by_place_, std::pair{ring_place(id), std::uint32_t{0}});
  return it != by_place_.end() && it->first == ring_place(id) ? it->second : ~std::uint32_t{0};
}

bool World::running(std::uint32_t peer) const { return peer < peers_.size() && peers_[peer].core != nullptr; }
bool World::answers(std::uint32_t peer) const { return peer < peers_.size() && peers_[peer].machine_up; }

void World::start(std::uint32_t peer) {
  SimPeer& p = peers_[peer];
  if (p.core) return;
  restarts_ += p.starts > 0;
  ++p.starts;
  p.started = now_;
  p.rejoined = false;
  p.machine_up = true;
  p.departed = p.leaving = p.paused = false;
  // Clocks of different peers have nothing in common, so that mixing them up shows.
  p.base = Time{} + std::chrono::seconds{1} + Duration{static_cast<std::int64_t>(rng_.below(1'000'000'000))};
  p.since = now_;
  p.armed = never;
  p.self.incarnation = Incarnation{std::max(p.self.incarnation.raw() + 1, wall_us(p))};
  p.self.started_us = wall_us(p) - static_cast<std::uint64_t>(p.base.time_since_epoch().count());
  p.core = std::make_unique<PeerCore>(options_.core, p.self, slabs_, records_, rng_.fork("core"));
  if (p.disk) p.core->recover(local(p), p.disk->state());
  if (make_application_) p.application = make_application_(peer);
  mix(0, p.self.incarnation.raw());
  if (options_.trace) say(peer, "starts");

  std::vector<Address>& seeds = p.seeds;
  seeds.clear();
  const std::uint32_t known = peer == 0 && p.starts == 1 ? 0 : std::min(options_.seeds, peers());
  for (std::uint32_t i = 0; i < known; ++i)
    if (i != peer && can_dial(peer, i) && !(p.starts == 1 && peer < options_.seeds && i > peer))
      seeds.push_back(address_of(i));
  name_more_seeds(peer);
  p.core->start(local(p), seeds);
  for (const std::string& pattern : p.patterns) BOATO_CHECK(p.core->subscribe_pattern(local(p), pattern));
  if (peer < options_.seeds || now_ >= options_.introduce_at)
    for (const Want& want : p.wants) open(peer, want, now_);
  for (const std::uint32_t topic : p.replays) open_past(peer, p.starts, topic, 0);
  settle(peer);
}

// Who starts a peer, or sees it alone because all seeds it knows have gone for good, gives it some that run.
bool World::name_more_seeds(std::uint32_t peer) {
  std::vector<Address>& seeds = peers_[peer].seeds;
  if (std::ranges::any_of(seeds, [&](const Address& a) { return serves(peer_at(a)); })) return false;
  const std::size_t most = seeds.size() + 2;
  for (std::uint32_t i = 0; i < peers() && seeds.size() < most; ++i)
    if (i != peer && serves(i) && can_dial(peer, i)) seeds.push_back(address_of(i));
  return true;
}

void World::end(std::uint32_t peer, bool silent) {
  SimPeer& p = peers_[peer];
  if (p.application) p.application->on_end();
  p.application.reset();
  remember_held(peer);
  transport_->ended(now_, peer, silent);
  ghost_.ended(now_, peer);
  if (baselines_) baselines_->ended(peer);
  p.core.reset();
  p.inputs.clear();
  p.paused = p.leaving = false;
  p.armed = never;
  if (silent) p.machine_up = false;
}

void World::crash(std::uint32_t peer, bool silent) {
  if (!peers_[peer].core) return;
  mix(1, peer);
  if (options_.trace) say(peer, "crashes");
  if (peers_[peer].disk) peers_[peer].disk->crash(disk_rng_);
  end(peer, silent);
  if (!watches_deaths_) return;
  deaths_.died(now_, peer);
  if (!std::exchange(looking_for_dead_, true)) at(now_ + Deaths::look_every, [this] { look_for_dead(); });
}

void World::leave(std::uint32_t peer) {
  SimPeer& p = peers_[peer];
  if (!p.core || p.leaving) return;
  if (p.paused) resume(peer);
  p.leaving = p.departed = true;
  ghost_.ended(now_, peer);
  if (p.application) p.application->finish(local(p));
  p.core->leave(local(p));
  settle(peer);
  const std::uint64_t start = p.starts;
  at(now_ + leave_within, [this, peer, start] {
    if (peers_[peer].core && peers_[peer].starts == start && peers_[peer].leaving) end(peer, false);
  });
}

void World::pause(std::uint32_t peer) {
  SimPeer& p = peers_[peer];
  if (!p.core || p.leaving) return;
  p.paused = true;
  if (options_.trace) say(peer, "pauses");
  deaths_.paused(now_, peer);
}

void World::resume(std::uint32_t peer) {
  SimPeer& p = peers_[peer];
  if (!p.core || !p.paused) return;
  p.paused = false;
  if (options_.trace) say(peer, "goes on");
  deaths_.resumed(now_, peer);
  // What waited in its sockets comes first, in order, as one turn each; then its late timers.
  std::vector<Input> inputs = std::exchange(p.inputs, {});
  for (Input& input : inputs)
    if (p.core) take(peer, input);
  if (p.core) {
    p.armed = never;
    arm(peer);
  }
  if (baselines_) baselines_->resumed(now_, peer);
}

}  // namespace boato::sim
