// SPDX-License-Identifier: Apache-2.0
#include "node/host/base/addresses.hpp"

#include "overlay/base/text.hpp"

#include <net/if.h>

#include <netinet/in.h>

#include <algorithm>
#include <array>
#include <charconv>
#include <cstring>

namespace boato {
namespace {

constexpr std::array<std::uint8_t, 12> v4_mapped{0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0xff, 0xff};

}  // namespace

Result<Endpoint> parse_endpoint(std::string_view text) {
  Endpoint out;
  out.text = std::string{text};
  const auto bad = [&](const std::string& why) {
    return Error{Errc::bad_config,
                 "'" + out.text + "' is not an address (" + why + "): write host:port or ID@host:port"};
  };
  std::string_view rest = text;
  if (rest.starts_with("tcp://")) rest.remove_prefix(6);
  if (rest.find("://") != std::string_view::npos) return bad("the only scheme is tcp://");
  if (const auto at = rest.find('@'); at != std::string_view::npos) {
    PeerId id;
    if (!from_text(rest.substr(0, at), id)) return bad("the part before @ is not a 52-character peer id");
    out.id = id;
    rest.remove_prefix(at + 1);
  }
  const auto colon = rest.rfind(':');
  if (colon == std::string_view::npos) return bad("it has no port");
  const std::string_view port = rest.substr(colon + 1);
  const auto [end, error] = std::from_chars(port.data(), port.data() + port.size(), out.port);
  if (error != std::errc{} || end != port.data() + port.size())
    return bad("its port is not a number up to 65535");
  std::string_view host = rest.substr(0, colon);
  if (host.starts_with('[') && host.ends_with(']'))
    host = host.substr(1, host.size() - 2);
  else if (host.find(':') != std::string_view::npos)
    return bad("an IPv6 address must be enclosed in [ ]");
  if (host.empty()) return bad("it has no host");
  out.host = std::string{host};
  if (const auto percent = host.find('%'); percent != std::string_view::npos) {
    out.zone = host.substr(percent + 1);
    Address address;
    if (out.zone.empty() || !from_text('[' + out.host.substr(0, percent) + "]:0", address))
      return bad("only an IPv6 address can have a zone, as in [fe80::1%eth0]");
  }
  if (Address address; from_text(rest, address)) out.address = address;
  // The resolver would read such a number as octal.
  if (!out.address && host.find_first_not_of("0123456789.") == std::string_view::npos &&
      std::ranges::count(host, '.') == 3)
    return bad("an IPv4 address has four numbers up to 255, without leading zeros");
  return out;
}

SocketAddress to_socket(const Address& address) {
  SocketAddress out;
  if (is_v4(address)) {
    sockaddr_in v4{};
    v4.sin_family = AF_INET;
    v4.sin_port = htons(address.port);
    std::memcpy(&v4.sin_addr, address.ip.data() + 12, 4);
    std::memcpy(&out.storage, &v4, sizeof v4);
    out.size = sizeof v4;
  } else {
    sockaddr_in6 v6{};
    v6.sin6_family = AF_INET6;
    v6.sin6_port = htons(address.port);
    std::memcpy(&v6.sin6_addr, address.ip.data(), 16);
    std::memcpy(&out.storage, &v6, sizeof v6);
    out.size = sizeof v6;
  }
  return out;
}

SocketAddress to_socket(const Address& address, const std::string& zone) {
  SocketAddress out = to_socket(address);
  if (!is_link_local(address)) return out;
  std::uint32_t index = ::if_nametoindex(zone.c_str());
  if (index == 0) std::from_chars(zone.data(), zone.data() + zone.size(), index);
  reinterpret_cast<sockaddr_in6&>(out.storage).sin6_scope_id = index;
  return out;
}

bool is_link_local(const Address& address) { return address.ip[0] == 0xfe && (address.ip[1] & 0xc0) == 0x80; }

Address from_socket(const sockaddr* address) {
  Address out;
  if (address->sa_family == AF_INET) {
    sockaddr_in v4{};
    std::memcpy(&v4, address, sizeof v4);
    std::ranges::copy(v4_mapped, out.ip.begin());
    std::memcpy(out.ip.data() + 12, &v4.sin_addr, 4);
    out.port = ntohs(v4.sin_port);
  } else if (address->sa_family == AF_INET6) {
    sockaddr_in6 v6{};
    std::memcpy(&v6, address, sizeof v6);
    std::memcpy(out.ip.data(), &v6.sin6_addr, 16);
    out.port = ntohs(v6.sin6_port);
  }
  return out;
}

}  // namespace boato
