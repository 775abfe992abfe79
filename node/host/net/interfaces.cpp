// SPDX-License-Identifier: Apache-2.0
#include "node/host/net/interfaces.hpp"

#include "node/host/base/addresses.hpp"
#include "overlay/base/text.hpp"

#include <ifaddrs.h>
#include <net/if.h>

#include <sys/socket.h>
#include <unistd.h>

#include <algorithm>
#include <string_view>

namespace boato {
namespace {

// IFF_LOWER_UP, which <net/if.h> lacks. IFF_RUNNING follows it up to a second later.
constexpr unsigned has_carrier = IFF_RUNNING | 0x10000U;

bool is_bridge_name(std::string_view name) {
  constexpr std::string_view prefixes[]{"docker", "br-",   "veth",  "virbr", "vmnet",  "vboxnet", "podman",
                                        "cni",    "lxcbr", "lxdbr", "cali",  "cilium", "flannel", "kube-"};
  return std::ranges::any_of(prefixes, [&](std::string_view prefix) { return name.starts_with(prefix); });
}

}  // namespace

std::optional<std::vector<InterfaceAddress>> read_interfaces() {
  ifaddrs* list = nullptr;
  if (::getifaddrs(&list) != 0) return std::nullopt;
  std::vector<InterfaceAddress> found;
  for (const ifaddrs* at = list; at; at = at->ifa_next) {
    if (!at->ifa_addr || (at->ifa_addr->sa_family != AF_INET && at->ifa_addr->sa_family != AF_INET6))
      continue;
    const Address address = from_socket(at->ifa_addr);
    if (is_link_local(address)) continue;
    found.push_back({address, ::if_nametoindex(at->ifa_name), (at->ifa_flags & has_carrier) != 0,
                     (at->ifa_flags & IFF_MULTICAST) != 0, is_bridge_name(at->ifa_name)});
  }
  ::freeifaddrs(list);
  return found;
}

Address local_address(int fd) {
  SocketAddress local;
  local.size = sizeof local.storage;
  return ::getsockname(fd, local.get(), &local.size) == 0 ? from_socket(local.get()) : Address{};
}

// Connecting a datagram socket only selects a route.
std::optional<Address> route_source(const Address& target) {
  const SocketAddress to = to_socket(target);
  const int fd = ::socket(to.storage.ss_family, SOCK_DGRAM | SOCK_CLOEXEC, 0);
  if (fd < 0) return std::nullopt;
  std::optional<Address> source;
  if (::connect(fd, to.get(), to.size) == 0) source = Address{local_address(fd).ip, 0};
  ::close(fd);
  return source;
}

std::vector<Address> default_route_sources() {
  std::vector<Address> sources;
  // Only a default route leads to the addresses that RFC 5737 and RFC 3849 reserve for documentation.
  for (const std::string_view text : {"192.0.2.1:9", "[2001:db8::1]:9"})
    if (Address target; from_text(text, target))
      if (const auto source = route_source(target)) sources.push_back(*source);
  return sources;
}

}  // namespace boato
