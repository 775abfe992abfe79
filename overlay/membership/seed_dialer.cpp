// SPDX-License-Identifier: Apache-2.0
#include "overlay/membership/seed_dialer.hpp"

#include "overlay/base/check.hpp"
#include "overlay/base/identity_mutants.hpp"

#include <algorithm>
#include <utility>

namespace boato {

void SeedDialer::start(Time now, std::span<const Address> addresses) {
  active_.set_seedless(true);
  add_configured(now, addresses);
}

void SeedDialer::add_configured(Time now, std::span<const Address> addresses) {
  if (std::ranges::any_of(addresses, [&](const Address& a) { return !is_own(a); })) has_configured_ = true;
  if (has_configured_) active_.set_seedless(false);
  std::vector<RememberedPeer> unknown;
  for (const Address& address : addresses) unknown.push_back({{}, address});
  add_remembered(now, unknown);
  for (Seed& seed : seeds_)
    if (std::ranges::count(addresses, seed.address) > 0) seed.configured = true;
}

void SeedDialer::add_resolved(Time now, std::span<const Address> addresses) {
  const std::vector<Seed> before = seeds_;
  add_configured(now, addresses);
  for (std::size_t i = 0; i < seeds_.size() && !active_.empty(); ++i)
    if (seeds_[i].configured && (i >= before.size() || !before[i].configured)) mark_down(now, seeds_[i]);
}

void SeedDialer::add_remembered(Time now, std::span<const RememberedPeer> peers) {
  const bool was_empty = seeds_.empty();
  for (const auto& [id, address] : peers) {
    const bool known = std::ranges::count(seeds_, address, &Seed::address) > 0;
    if (!known && !is_own(address) && seeds_.size() < context_.config.seeds_max)
      seeds_.push_back({address, BOATO_MUTANT(mutant::remembered_address_admits_strangers) ? PeerId{} : id});
  }
  if (seeds_.empty()) return;
  if (was_empty) next_seed_ = context_.rng().index(seeds_.size());
  if (active_.below_minimum()) next_join_ = now;
}

void SeedDialer::remove(const Address& address) {
  std::erase_if(seeds_, [&](const Seed& seed) { return seed.address == address; });
  redialer_.forget(address);
}

bool SeedDialer::is_own(const Address& address) const {
  return std::ranges::count(context_.self.addresses, address) > 0;
}

const LinkInfo* SeedDialer::dial_next(Effects& fx) {
  if (seeds_.empty()) return nullptr;
  const Seed& seed = seeds_[next_seed_++ % seeds_.size()];
  if (const LinkInfo* link = seed.peer != PeerId{} ? context_.links.find(seed.peer) : nullptr) return link;
  if (redialer_.watches(seed.address)) return nullptr;
  DialWish wish;
  wish.peer = seed.peer;
  wish.addresses.push_back(seed.address);
  fx.dial(wish);
  return nullptr;
}

// A peer backs off only once it has a neighbour.
void SeedDialer::schedule_next_join(Time now) {
  const MembershipConfig& config = context_.config;
  join_backoff_ = active_.empty()
                      ? config.join_retry
                      : std::clamp<Duration>(2 * join_backoff_, config.join_retry, config.fill_every_max);
  next_join_ = now + context_.rng().jitter(join_backoff_);
}

void SeedDialer::join_by(Time deadline) {
  if (!seeds_.empty()) next_join_ = std::min(next_join_, deadline);
}

void SeedDialer::resume_joining(Time now) {
  if (next_join_ == never) join_by(now);
}

SeedDialer::Arrival SeedDialer::on_link_up(const LinkInfo& link) {
  // A peer with several addresses can be several seeds. A seed that was down takes precedence.
  Seed* found = nullptr;
  for (Seed& seed : seeds_) {
    if (!seed.matches(link)) continue;
    seed.peer = link.peer;
    if (!found || seed.down) found = &seed;
  }
  return {.seed = found != nullptr,
          .seed_was_down = found && std::exchange(found->down, false),
          .redialled = redialer_.on_link_up(link)};
}

bool SeedDialer::is_configured(const PeerId& peer) const {
  return std::ranges::any_of(seeds_, [&](const Seed& seed) { return seed.configured && seed.peer == peer; });
}

void SeedDialer::on_nodes_heard(const PeerId& peer) {
  has_heard_one_ = has_heard_one_ || is_configured(peer);
}

void SeedDialer::on_departure(Time now, const LinkInfo& link, bool was_neighbour) {
  if (context_.self.is_leaf()) return;  // It dials only while it has no parent.
  bool is_seed = false;
  for (Seed& seed : seeds_) {
    if (!seed.configured || !seed.matches(link)) continue;
    is_seed = true;
    mark_down(now, seed);
  }
  if (is_seed || !was_neighbour || !may_advertise(link.flags)) return;
  // A first node without a store returns with another id, and knows nobody. It is the seed of its overlay.
  const bool keeps_id = (link.flags & wire::flag_storage) != 0;
  if (link.seedless)
    redialer_.watch(now, Redialer::Target::seedless, keeps_id ? link.peer : PeerId{}, link.addresses);
  else if (!mass_failure_.ongoing(now))
    redialer_.watch(now, Redialer::Target::neighbour, link.peer, link.addresses);
}

void SeedDialer::on_dial_failed(Time now, const DialWish& dial) {
  const bool by_identity = dial.peer != PeerId{};
  for (Seed& seed : seeds_) {
    if (by_identity ? seed.peer != dial.peer : std::ranges::count(dial.addresses, seed.address) == 0)
      continue;
    mark_down(now, seed);
    if (by_identity && seed.configured)
      seed.peer = PeerId{};  // Another peer may have taken over the address.
  }
  redialer_.on_dial_failed(dial);
}

void SeedDialer::mark_down(Time now, Seed& seed) {
  seed.down = true;
  const auto reaches_seed = [&](const LinkInfo& link) { return leads_to(link, seed.address); };
  if (!seed.configured || context_.self.is_leaf() || std::ranges::any_of(context_.links.all(), reaches_seed))
    return;
  wire::AddressList addresses;
  addresses.push_back(seed.address);
  redialer_.watch(now, Redialer::Target::seed, seed.peer, addresses);
}

void SeedDialer::check_invariants() const { BOATO_CHECK(seeds_.size() <= context_.config.seeds_max); }

}  // namespace boato
