// SPDX-License-Identifier: Apache-2.0
#include "node/host/config/http_proxy.hpp"

#include "node/host/base/address_range.hpp"
#include "node/util/ascii_case.hpp"
#include "node/util/units.hpp"

#include <algorithm>
#include <charconv>
#include <utility>

namespace boato {
namespace {

// The first of these variables that is not empty, and its value.
std::pair<std::string, std::string> first_variable(const Environment& environment,
                                                   std::initializer_list<const char*> variables) {
  for (const char* variable : variables)
    if (const char* value = environment(variable); value != nullptr && *value != '\0')
      return {variable, value};
  return {};
}

std::string percent_decoded(std::string_view text) {
  std::string decoded;
  for (std::size_t i = 0; i < text.size(); ++i) {
    const char* digits = text.data() + i + 1;
    unsigned char byte = 0;
    const bool is_escape = text[i] == '%' && i + 2 < text.size() &&
                           std::from_chars(digits, digits + 2, byte, 16).ptr == digits + 2;
    decoded += is_escape ? static_cast<char>(byte) : text[i];
    i += is_escape ? 2 : 0;
  }
  return decoded;
}

// An entry is "*", an IP address, a range, or a domain with its subdomains. An address or a domain may have a
// port.
bool exempts(std::string_view entry, const Endpoint& url) {
  if (entry == "*") return true;
  if (const std::string port = ':' + std::to_string(url.port);
      entry.ends_with(port) && !parse_ip_address(entry))
    entry.remove_suffix(port.size());
  if (const auto range = parse_address_range(entry)) return url.address && range->contains(*url.address);
  entry.remove_prefix(std::min(entry.find_first_not_of("*."), entry.size()));
  if (entry.ends_with('.')) entry.remove_suffix(1);
  const std::string host =
      ascii_lower(url.host.ends_with('.') ? url.host.substr(0, url.host.size() - 1) : url.host);
  return !url.address && ('.' + host).ends_with('.' + ascii_lower(entry));
}

bool is_exempt(const Endpoint& url, const Environment& environment) {
  std::string entries = first_variable(environment, {"no_proxy", "NO_PROXY"}).second;
  std::ranges::replace(entries, ' ', ',');
  return std::ranges::any_of(parse_list(entries),
                             [&](const std::string& entry) { return exempts(entry, url); });
}

Result<HttpProxy> parse_proxy(const std::string& variable, std::string_view text) {
  const Error malformed{Errc::bad_config,
                        variable +
                            " must have the form http://[USER:PASSWORD@]HOST:PORT; write an "
                            "https:// proxy likewise. Other kinds are not supported"};
  HttpProxy proxy{.endpoint = {}, .variable = variable};
  if (const std::size_t end = text.find("://"); end != std::string_view::npos) {
    const std::string scheme = ascii_lower(text.substr(0, end));
    if (scheme != "http" && scheme != "https") return malformed;
    proxy.uses_tls = scheme == "https";
    text.remove_prefix(end + 3);
  }
  if (const std::size_t at = text.rfind('@'); at != std::string_view::npos) {
    proxy.credentials = percent_decoded(text.substr(0, at));
    if (proxy.credentials.find(':') == std::string::npos) proxy.credentials += ':';
    text.remove_prefix(at + 1);
  }
  // The host and the port have the syntax and the defaults of a URL's.
  const auto endpoint = parse_endpoint((proxy.uses_tls ? "wss://" : "ws://") + std::string{text});
  if (!endpoint || endpoint->port == 0) return malformed;
  proxy.endpoint = *endpoint;
  proxy.endpoint.text = endpoint->host_and_port();
  return proxy;
}

}  // namespace

// A link always needs a tunnel, so the proxy for HTTPS comes first for ws:// too (RFC 6455, section 4.1).
Result<std::optional<HttpProxy>> proxy_for(const Endpoint& url, const Environment& environment) {
  auto [variable, value] = first_variable(environment, {"https_proxy", "HTTPS_PROXY"});
  if (value.empty() && url.scheme == Endpoint::Scheme::ws)
    std::tie(variable, value) = first_variable(environment, {"http_proxy", "HTTP_PROXY"});
  if (!url.is_url() || value.empty() || is_exempt(url, environment)) return std::optional<HttpProxy>{};
  auto proxy = parse_proxy(variable, value);
  if (!proxy) return proxy.error();
  return std::optional{std::move(*proxy)};
}

}  // namespace boato
