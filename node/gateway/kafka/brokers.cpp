// SPDX-License-Identifier: Apache-2.0
#include "node/gateway/kafka/brokers.hpp"

#include "node/gateway/common/fields.hpp"
#include "node/util/units.hpp"

#include <algorithm>

namespace boato::gateway::kafka {
namespace {

Broker broker_at(const PeerId& peer, std::string_view address) {
  Broker broker{broker_id(peer)};
  const std::size_t colon = address.rfind(':');
  if (colon == std::string_view::npos) return broker;
  std::string_view host = address.substr(0, colon);
  if (host.starts_with('[') && host.ends_with(']')) host = host.substr(1, host.size() - 2);
  broker.host = host;
  broker.port = static_cast<std::uint16_t>(parse_count(address.substr(colon + 1)).value_or(0));
  return broker;
}

// All nodes must compute the same value: FNV-1a, followed by the finalizer of SplitMix64.
std::uint64_t rendezvous_weight(std::string_view name, std::int32_t broker) {
  std::uint64_t hash = 0xcbf29ce484222325;
  for (const char byte : name) hash = (hash ^ static_cast<unsigned char>(byte)) * 0x100000001b3;
  hash += static_cast<std::uint64_t>(broker) * 0x9e3779b97f4a7c15;
  hash = (hash ^ (hash >> 30)) * 0xbf58476d1ce4e5b9;
  hash = (hash ^ (hash >> 27)) * 0x94d049bb133111eb;
  return hash ^ (hash >> 31);
}

}  // namespace

std::int32_t broker_id(const PeerId& peer) {
  FieldReader key{{reinterpret_cast<const char*>(peer.raw.data()), peer.raw.size()}};
  return key.be<std::int32_t>() & INT32_MAX;
}

Brokers::Brokers(const std::vector<Member>& gateways, const PeerId& self, bool tls,
                 std::string_view own_address)
    : brokers_{broker_at(self, own_address)} {
  for (const Member& gateway : gateways) {
    std::string_view address;
    for (const Attribute& attribute : gateway.attributes)
      if (const auto* text = std::get_if<std::string_view>(&attribute.value);
          text && attribute.name == (tls ? "kafka_tls" : "kafka"))
        address = *text;
    if (gateway.id != self)
      brokers_.push_back(broker_at(gateway.id, address));
    else if (!address.empty())
      brokers_.front() = broker_at(self, address);
  }
}

std::vector<Broker> Brokers::listed() const {
  std::vector<Broker> listed = brokers_;
  std::erase_if(listed, [](const Broker& broker) { return broker.host.empty(); });
  return listed;
}

std::int32_t Brokers::leader(std::string_view topic, std::int32_t index,
                             std::span<const std::int32_t> preferred) const {
  const std::string name = std::string{topic} + '/' + std::to_string(index);
  return std::ranges::max_element(brokers_, {},
                                  [&](const Broker& broker) {
                                    return std::tuple{!broker.host.empty(),
                                                      std::ranges::count(preferred, broker.id),
                                                      rendezvous_weight(name, broker.id)};
                                  })
      ->id;
}

const Broker& Brokers::coordinator(std::string_view group) const {
  return *std::ranges::max_element(brokers_, {},
                                   [&](const Broker& broker) { return rendezvous_weight(group, broker.id); });
}

}  // namespace boato::gateway::kafka
