// SPDX-License-Identifier: Apache-2.0
#include "node/cli/late_addresses.hpp"

#include "node/host/base/addresses.hpp"
#include "node/util/file_handle.hpp"

#include <netdb.h>
#include <sys/socket.h>

#include <cerrno>
#include <memory>

namespace boato {
namespace {

// Of "HOST:PORT" or "[HOST]:PORT", or of a URL.
std::string host_part_of(const std::string& address) {
  if (const auto endpoint = parse_endpoint(address); endpoint && endpoint->is_url()) return endpoint->host;
  if (address.starts_with('[')) return address.substr(1, address.find(']') - 1);
  return address.find(':') == std::string::npos ? "" : address.substr(0, address.rfind(':'));
}

bool is_absent_here(const std::string& host) {
  addrinfo hints{};
  hints.ai_flags = AI_NUMERICHOST;
  hints.ai_socktype = SOCK_STREAM;
  addrinfo* found = nullptr;
  if (::getaddrinfo(host.c_str(), nullptr, &hints, &found) != 0) return false;
  const std::unique_ptr<addrinfo, decltype(&::freeaddrinfo)> owner{found, ::freeaddrinfo};
  const FileHandle probe{::socket(found->ai_family, SOCK_STREAM | SOCK_CLOEXEC, 0)};
  return probe && ::bind(probe.get(), found->ai_addr, found->ai_addrlen) != 0 && errno == EADDRNOTAVAIL;
}

}  // namespace

std::optional<std::string> absent_listen_address(const Config& config) {
  for (const ConfigKey& key : config_keys())
    if (key.key.ends_with("listen"))
      for (const std::string& address : config.value(key.key).texts)
        if (std::string host = host_part_of(address); is_absent_here(host)) return host;
  return std::nullopt;
}

}  // namespace boato
