// SPDX-License-Identifier: Apache-2.0
#include "tools/sim/cluster/sim_peer.hpp"

#include "overlay/base/identity_mutants.hpp"
#include "overlay/base/incarnation.hpp"
#include "overlay/wire/attributes.hpp"
#include "overlay/wire/records.hpp"
#include "tools/sim/engine/transport.hpp"

#include <algorithm>

namespace boato::sim {
namespace {

Key32 draw_key_seed(Rng rng) {
  Key32 seed{};
  for (auto& byte : seed) byte = static_cast<std::uint8_t>(rng.next());
  return seed;
}

}  // namespace

SimPeer::SimPeer(std::uint32_t index, const Scheduler& scheduler, const Crypto& crypto,
                 const NetworkId& network, bool listens)
    : process_{index, 0}, name_{"sim-" + std::to_string(index)}, clock_{scheduler} {
  self_.flags |= wire::flag_relay;
  if (listens)
    self_.addresses.push_back(address_of(index));
  else
    self_.flags |= wire::flag_no_inbound;
  self_.name = name_;
  self_.network = network;
  self_.crypto = &crypto;
  self_.secret = &secret_;
}

void SimPeer::generate_key(Rng rng) { self_.crypto->sign_keypair(draw_key_seed(rng), self_.id, secret_); }

PeerId SimPeer::id_from(const Crypto& crypto, Rng rng) {
  PeerId id;
  SignSecret secret{};
  crypto.sign_keypair(draw_key_seed(rng), id, secret);
  return id;
}

void SimPeer::make_storage_node() {
  self_.flags |= wire::flag_storage;
  self_.role = NodeRole::storage;
  self_.has_folder = true;
}

void SimPeer::make_leaf() {
  self_.flags = (self_.flags | wire::leaf_flags) & ~wire::flag_relay;
  self_.addresses = {};
}

void SimPeer::make_guest() {
  self_.flags = (self_.flags | wire::flag_guest | wire::flag_no_inbound) & ~wire::flag_relay;
  self_.addresses = {};
}

void SimPeer::add_outbox() {
  self_.flags |= wire::flag_outbox;
  self_.has_folder = true;
}

void SimPeer::set_attribute(const Attribute& attribute) {
  std::vector<Attribute> list;
  if (!attributes_.empty()) BOATO_CHECK(wire::decode_attributes(attributes_, list));
  std::erase_if(list, [&](const Attribute& other) { return other.name == attribute.name; });
  list.insert(std::ranges::upper_bound(list, attribute.name, {}, &Attribute::name), attribute);
  std::vector<std::byte> encoded(64);
  encoded.resize(*wire::encode_attributes(list, encoded));
  attributes_ = std::move(encoded);
  self_.attributes = attributes_;
}

void SimPeer::set_address(const Address& address) {
  self_.addresses = {};
  self_.addresses.push_back(address);
}

void SimPeer::boot(const WorldOptions& options, Rng& rng) {
  ++process_.start;
  powered_ = true;
  departed_ = false;
  // The clocks of different peers are unrelated, so that code which mixes them up fails.
  const Duration uptime =
      std::chrono::seconds{1} + Duration{static_cast<std::int64_t>(rng.below(1'000'000'000))};
  clock_.set(Time{uptime});
  self_.incarnation = options.like_hosts && !BOATO_MUTANT(mutant::image_repeats_incarnation)
                          ? draw_incarnation(self_.incarnation, clock_.wall_us(), rng.next())
                          : Incarnation{std::max(self_.incarnation.raw() + 1, clock_.wall_us())};
  self_.started_us = clock_.wall_us() - static_cast<std::uint64_t>(uptime.count());
}

void SimPeer::halt(bool power_loss) {
  whole_.reset();
  bare_core_.reset();
  core_ = nullptr;
  paused_ = false;
  powered_ = !power_loss;
}

}  // namespace boato::sim
