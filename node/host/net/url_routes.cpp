// SPDX-License-Identifier: Apache-2.0
#include "node/host/net/url_routes.hpp"

#include "overlay/base/text.hpp"

#include <algorithm>

namespace boato {

UrlRoutes::UrlRoutes(const Settings& settings) {
  for (std::size_t i = 0; i < settings.join.size(); ++i) {
    const Endpoint& seed = settings.join[i];
    if (!seed.is_url()) continue;
    UrlRoute& route =
        routes_.emplace(url_address(static_cast<std::uint16_t>(i)), UrlRoute{seed}).first->second;
    if (const auto proxy = settings.web.proxies.find(seed.text); proxy != settings.web.proxies.end())
      route.proxy = proxy->second;
  }
}

UrlRoute* UrlRoutes::find(const Address& address) {
  const auto found = routes_.find(address);
  return found == routes_.end() ? nullptr : &found->second;
}

std::vector<Address> UrlRoutes::attempts(const PeerId& peer, std::span<const Address> addresses) const {
  constexpr std::size_t hops_tried_max = 4;
  std::vector<Address> wanted{addresses.begin(), addresses.end()}, tried;
  for (const auto& [address, route] : routes_)
    if (peer != PeerId{} && route.last_peer == peer && std::ranges::count(wanted, address) == 0)
      wanted.push_back(address);
  for (const Address& address : wanted) {
    if (const auto route = routes_.find(address); route != routes_.end())
      tried.insert(tried.end(), std::min(route->second.hops.size(), hops_tried_max), address);
    else if (!is_url_address(address))
      tried.push_back(address);
  }
  return tried;
}

std::string UrlRoutes::text_of(const Address& address) const {
  const auto route = routes_.find(address);
  return route == routes_.end() ? to_text(address) : route->second.url.text;
}

}  // namespace boato
