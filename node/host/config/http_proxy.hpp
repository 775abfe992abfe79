// SPDX-License-Identifier: Apache-2.0
// Chooses the HTTP proxy for a URL from the environment: HTTPS_PROXY, HTTP_PROXY and NO_PROXY.
#pragma once

#include "node/host/base/addresses.hpp"

#include <functional>
#include <optional>
#include <string>

namespace boato {

struct HttpProxy {
  Endpoint endpoint;  // its text is "host:port", without the credentials
  bool uses_tls = false;
  std::string credentials{};  // "user:password"; may be empty
  std::string variable{};     // the one that names this proxy

  [[nodiscard]] std::string name() const { return "the proxy " + endpoint.text; }
};

// Returns null for a variable that is not set.
using Environment = std::function<const char*(const char* variable)>;

// Empty: the URL is dialled directly. Errors: bad_config. They never quote the variable, which may hold a
// password.
[[nodiscard]] Result<std::optional<HttpProxy>> proxy_for(const Endpoint& url, const Environment& environment);

}  // namespace boato
