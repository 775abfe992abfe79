// SPDX-License-Identifier: Apache-2.0
#include "node/cli/invitation_seeds.hpp"

#include "node/cli/client.hpp"
#include "node/host/base/addresses.hpp"
#include "node/host/net/interfaces.hpp"
#include "node/util/text.hpp"

#include <netdb.h>

#include <algorithm>

namespace boato {
namespace {

constexpr std::size_t other_seed_nodes_max = 6;

// The address at which others most likely reach this host.
std::optional<std::string> own_host_address() {
  std::vector<Address> candidates = default_route_sources();
  for (const InterfaceAddress& each : read_interfaces().value_or(std::vector<InterfaceAddress>{}))
    if (each.running && !each.bridge) candidates.push_back(each.address);
  for (const Address& candidate : candidates) {
    const SocketAddress socket = to_socket(candidate);
    std::array<char, NI_MAXHOST> host{};
    ::getnameinfo(socket.get(), socket.size, host.data(), host.size(), nullptr, 0, NI_NUMERICHOST);
    if (socket.storage.ss_family == AF_INET && !std::string_view{host.data()}.starts_with("127."))
      return host.data();
  }
  return std::nullopt;
}

bool is_loopback_seed(const std::string& seed) {
  const auto endpoint = parse_endpoint(seed);
  return endpoint && (endpoint->address ? is_loopback(*endpoint->address) : endpoint->host == "localhost");
}

// A certificate seldom names an IP address, so a wss:// listener is also offered for plain links.
std::vector<std::string> own_seed_addresses(const Config& config) {
  const bool advertises = !config.list("network.advertise").empty();
  std::vector<std::string> seeds;
  for (std::string seed : config.list(advertises ? "network.advertise" : "network.listen")) {
    for (const std::string_view any : {"0.0.0.0", "[::]"})
      if (const auto endpoint = parse_endpoint(seed);
          endpoint && endpoint->address && is_any(*endpoint->address) && seed.find(any) != std::string::npos)
        seed.replace(seed.find(any), any.size(), own_host_address().value_or("127.0.0.1"));
    seeds.push_back(seed);
    if (const auto endpoint = parse_endpoint(seed);
        !advertises && endpoint && endpoint->scheme == Endpoint::Scheme::wss)
      seeds.push_back(endpoint->host_and_port());
  }
  return seeds;
}

void add_other_nodes(const Config& config, const std::vector<Json>& nodes, std::vector<std::string>& seeds) {
  const bool is_one_host = std::ranges::all_of(seeds, is_loopback_seed);
  std::size_t added = 0;
  for (const Json& node : nodes) {
    if (node.value("name", "") == config.text("node.name")) continue;
    auto addresses = node.value("addresses", std::vector<std::string>{});
    if (!is_one_host) std::erase_if(addresses, is_loopback_seed);
    if (addresses.empty()) continue;
    seeds.push_back(addresses.front());
    if (++added == other_seed_nodes_max) return;
  }
}

}  // namespace

std::vector<Json> running_nodes(const Config& config) {
  Signals signals{std::initializer_list<int>{}};  // Every signal keeps its usual effect.
  const auto client = Client::open_local(config, signals);
  auto nodes = client ? (*client)->ask(Json{{"do", "nodes"}}, std::chrono::seconds{10}) : client.error();
  if (!nodes) return {};
  std::erase_if(*nodes, [](const Json& node) { return node.value("state", "") != "up"; });
  std::ranges::stable_partition(*nodes, [](const Json& node) { return node.value("storage", false); });
  return std::move(*nodes);
}

Result<std::vector<std::string>> seeds_for_invitation(const SetupArguments& setup, const Config& config,
                                                      const std::vector<Json>& nodes) {
  std::vector<std::string> candidates = setup.seeds;
  if (candidates.empty()) {
    candidates = own_seed_addresses(config);
    add_other_nodes(config, nodes, candidates);
    std::ranges::copy(config.list("network.join"), std::back_inserter(candidates));
  }
  std::ranges::copy(setup.added_seeds, std::back_inserter(candidates));
  std::vector<std::string> seeds;
  for (std::string& seed : candidates) {
    if (const auto endpoint = parse_endpoint(seed); !endpoint || endpoint->port == 0)
      return Error{Errc::bad_config, "the new host cannot join through '" + printable(seed) +
                                         "': give --seed HOST:PORT, or a ws:// or wss:// URL"};
    if (std::ranges::count(seeds, seed) == 0) seeds.push_back(std::move(seed));
  }
  return seeds;
}

}  // namespace boato
