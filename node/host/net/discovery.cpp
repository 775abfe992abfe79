// SPDX-License-Identifier: Apache-2.0
#include "node/host/net/discovery.hpp"

#include "node/util/system_fault.hpp"
#include "overlay/base/address_kinds.hpp"
#include "overlay/membership/membership.hpp"

#include <sodium.h>

#include <algorithm>
#include <array>
#include <cstring>
#include <utility>

namespace boato {
namespace {

constexpr std::uint16_t discovery_port = 7470;
constexpr Address group_v4{{0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0xff, 0xff, 239, 255, 74, 70}, discovery_port};
constexpr Address group_v6{{0xff, 0x02, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0x74, 0x70}, discovery_port};

constexpr Duration beacon_every_seeking = std::chrono::seconds{1};
constexpr Duration beacon_every = std::chrono::seconds{5};
constexpr Duration beacon_spacing = std::chrono::milliseconds{250};
constexpr int beacons_per_tick_max = 64;
constexpr std::size_t announcers_aim = 16;

bool carries_beacons(const InterfaceAddress& local) {
  return local.running && local.multicast && !is_loopback(local.address);
}

}  // namespace

Discovery::Discovery(PeerCore& core, const AddressFacts& facts, std::vector<Key32> beacon_keys)
    : core_{core}, facts_{facts}, keys_{std::move(beacon_keys)}, v4_{group_v4}, v6_{group_v6} {}

Result<void> Discovery::check() const {
  if (v4_.error() == 0 || v6_.error() == 0) return {};
  return caused_by(v4_.error(), {Errc::unreachable, "network.discover: cannot use UDP port " +
                                                        std::to_string(discovery_port) + ": " +
                                                        std::strerror(v4_.error())});
}

const GroupSocket& Discovery::socket_for(const InterfaceAddress& local) const {
  return is_v4(local.address) ? v4_ : v6_;
}

bool Discovery::join_groups() {
  std::set<unsigned> v4, v6;
  for (const InterfaceAddress& local : facts_.interfaces)
    if (carries_beacons(local)) (is_v4(local.address) ? v4 : v6).insert(local.index);
  return v4_.join(v4) && v6_.join(v6);
}

void Discovery::tick(Time now) {
  if (joined_ != facts_.interfaces && join_groups()) {
    joined_ = facts_.interfaces;
    next_beacon_ = now;
  }
  receive(now, v4_);
  receive(now, v6_);
  if (core_.membership().active().empty())
    next_beacon_ = std::min(next_beacon_, last_beacon_ + beacon_every_seeking);
  if (now >= next_beacon_) announce(now);
}

void Discovery::receive(Time now, const GroupSocket& socket) {
  std::array<std::byte, beacon_bytes_max> buffer{};
  for (int i = 0; i < beacons_per_tick_max; ++i) {
    const auto datagram = socket.receive(buffer);
    if (!datagram) return;
    const auto beacon = open_beacon(keys_.front(), *datagram);
    if (!beacon || beacon->peer.id == core_.self().id) continue;
    // A seeking peer may be unable to accept connections, so it must hear of this one.
    if (beacon->seeking) next_beacon_ = std::min(next_beacon_, last_beacon_ + beacon_spacing);
    if ((beacon->peer.flags & wire::flag_guest) == 0) core_.on_discovered(now, beacon->peer);
  }
}

void Discovery::announce(Time now) {
  const Self& self = core_.self();
  const bool seeking = core_.membership().active().empty();
  last_beacon_ = now;
  // In a large overlay, periodic beacons become rarer, and the segment's traffic stays small.
  const auto crowd = static_cast<std::uint32_t>(core_.membership().passive().size() / announcers_aim);
  next_beacon_ = now + beacon_every * (1 + randombytes_uniform(2 * crowd + 1));
  if (!seeking && (self.addresses.empty() || (self.flags & wire::flag_guest) != 0)) return;

  for (const InterfaceAddress& local : joined_) {
    if (!carries_beacons(local)) continue;
    Beacon beacon{{self.id, self.incarnation, 0, self.flags, {}}, seeking};
    wire::AddressList& addresses = beacon.peer.addresses;
    if (const auto here = listening_at(facts_.listeners, local.address)) addresses.push_back(*here);
    for (const Address& address : without_loopback(self.addresses))
      if (!addresses.full() && std::ranges::count(addresses, address) == 0) addresses.push_back(address);
    for (const Key32& key : keys_) socket_for(local).send(local.index, seal_beacon(key, beacon));
  }
}

}  // namespace boato
