// SPDX-License-Identifier: Apache-2.0
// WebLayers in a build that lacks OpenSSL, wslay or Boost.Beast. A peer with a URL does not start.
#include "node/host/net/web_layers.hpp"

namespace boato {

Result<void> WebLayers::load() {
  for (const auto* endpoints : {&settings_.listen, &settings_.join})
    for (const Endpoint& endpoint : *endpoints)
      if (endpoint.is_url())
        return Error{Errc::bad_config,
                     "'" + endpoint.text +
                         "' needs WebSocket links, which this build lacks: build boato with "
                         "OpenSSL, wslay and Boost.Beast"};
  return {};
}

void WebLayers::refresh() {}
transport::Layers WebLayers::for_dial(const Endpoint&, const std::optional<HttpProxy>&) { return {}; }
transport::Layers WebLayers::for_accept(Time, const Endpoint&, char, std::string&) { return {}; }
std::vector<std::string> WebLayers::problems() const { return {}; }

}  // namespace boato
