// SPDX-License-Identifier: Apache-2.0
// The seeds that are URLs, by the addresses under which the core knows them. Loop thread only.
#pragma once

#include "node/host/config/settings.hpp"
#include "overlay/base/url_address.hpp"

#include <map>
#include <optional>
#include <string>
#include <vector>

namespace boato {

struct UrlRoute {
  Endpoint url;
  std::optional<HttpProxy> proxy{};
  std::vector<Address> hops{};  // the addresses of the proxy, or else of the URL's host
  std::size_t dials = 0;
  Time stalled_at = never;     // A dial has connected, and then timed out before its WebSocket was open.
  PeerId last_peer{};          // the one that has answered at the URL most recently
  std::string test_failure{};  // of the last test

  // Dials take turns with the addresses. There is at least one.
  [[nodiscard]] Address next_hop() { return hops[dials++ % hops.size()]; }
};

class UrlRoutes {
 public:
  explicit UrlRoutes(const Settings& settings);

  [[nodiscard]] UrlRoute* find(const Address& address);
  [[nodiscard]] const std::map<Address, UrlRoute>& all() const { return routes_; }
  // The addresses in the order of their attempts. A URL gets one attempt for each of its hops. If the peer
  // has last answered at a URL, that URL is added.
  [[nodiscard]] std::vector<Address> attempts(const PeerId& peer, std::span<const Address> addresses) const;
  // The URL, or "ip:port" for an ordinary address.
  [[nodiscard]] std::string text_of(const Address& address) const;

 private:
  std::map<Address, UrlRoute> routes_;
};

}  // namespace boato
