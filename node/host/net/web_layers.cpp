// SPDX-License-Identifier: Apache-2.0
#include "node/host/net/web_layers.hpp"

#include "node/transport/tls_layer.hpp"
#include "node/transport/tunnel_layer.hpp"
#include "node/transport/websocket_layer.hpp"

#include <algorithm>
#include <chrono>

namespace boato {
namespace {

constexpr std::string_view link_subprotocol = "boato";

bool is_wss(const Endpoint& endpoint) { return endpoint.scheme == Endpoint::Scheme::wss; }

// The layer of a connection that ends with this response, whatever it sends.
transport::Layers refusing_layers(std::string response, std::string reason) {
  transport::Layers layers;
  layers.push_back(std::make_unique<transport::WebSocketLayer>(
      [response = std::move(response), reason = std::move(reason)](std::string_view request) {
        return transport::Upgrade{request.size(), response, reason};
      }));
  return layers;
}

transport::Layers refusing_layers(const std::string& reason) {
  return refusing_layers(transport::refusal_response("400 Bad Request", reason), reason);
}

}  // namespace

Result<void> WebLayers::load() {
  const WebSettings& web = settings_.web;
  if (std::ranges::any_of(settings_.listen, is_wss)) {
    if (web.certificate_file.empty())
      return Error{
          Errc::bad_config,
          "listening on a wss:// URL needs network.tls_cert_file; behind a proxy that ends TLS, use ws://"};
    server_.emplace(std::vector{web.certificate_file, web.key_file}, [&web] {
      return transport::load_tls_server(
          {{"network.tls_cert_file", web.certificate_file}, {"network.tls_key_file", web.key_file}});
    });
    if (!server_->error().empty()) return Error{Errc::bad_config, server_->error()};
  }
  const auto has_tls_proxy = [](const auto& entry) { return entry.second.uses_tls; };
  if (std::ranges::any_of(settings_.join, is_wss) || std::ranges::any_of(web.proxies, has_tls_proxy)) {
    client_.emplace(std::vector{web.authorities_file}, [&web] {
      return transport::load_tls_client({"network.tls_ca_file", web.authorities_file});
    });
    if (!client_->error().empty()) return Error{Errc::bad_config, client_->error()};
  }
  return {};
}

void WebLayers::refresh() {
  if (server_) server_->refresh();
  if (client_) client_->refresh();
}

transport::Layers WebLayers::for_dial(const Endpoint& url, const std::optional<HttpProxy>& proxy) {
  transport::Layers layers;
  if (proxy && proxy->uses_tls)
    layers.push_back(
        std::make_unique<transport::TlsLayer>(client_->current(), proxy->endpoint.host, proxy->name()));
  std::string host = url.host_and_port();
  if (proxy)
    layers.push_back(
        std::make_unique<transport::TunnelLayer>(host, proxy->credentials, proxy->name(), proxy->variable));
  if (is_wss(url))
    layers.push_back(std::make_unique<transport::TlsLayer>(client_->current(), url.host, "the server"));
  if (url.port == (is_wss(url) ? 443 : 80)) host.resize(host.rfind(':'));
  layers.push_back(std::make_unique<transport::WebSocketLayer>(
      transport::UpgradeRequest{host, url.path.empty() ? "/" : url.path, link_subprotocol}));
  return layers;
}

// TLS precedes the proof of the network key, so its handshakes have an allowance of their own.
bool WebLayers::admits_tls_handshake(Time now) {
  const double per_s = settings_.admission.handshakes_per_s;
  if (per_s <= 0) return false;
  handshakes_paid_until_ = std::max(handshakes_paid_until_, now - std::chrono::seconds{2});
  if (handshakes_paid_until_ > now) return false;
  handshakes_paid_until_ += Duration{static_cast<Duration::rep>(1e6 / std::max(per_s, 1e-3))};
  return true;
}

transport::Layers WebLayers::for_accept(Time now, const Endpoint& listener, char first_byte,
                                        std::string& forwarded_for) {
  constexpr char link_preface = 'B', tls_handshake = 0x16;
  if (first_byte == link_preface || !listener.is_url()) return {};
  if (is_wss(listener) && first_byte != tls_handshake)
    return refusing_layers("this port needs TLS: use wss://");
  if (!is_wss(listener) && first_byte == tls_handshake)
    return refusing_layers("this port has no TLS: use ws://");
  if (is_wss(listener) && !admits_tls_handshake(now)) return refusing_layers({}, "too many TLS handshakes");
  transport::Layers layers;
  if (is_wss(listener))
    layers.push_back(std::make_unique<transport::TlsLayer>(server_->current(), "", "the client"));
  // Without a network key, any page that a user of this host visits could otherwise join through the browser.
  transport::UpgradeRule rule{
      .subprotocol = std::string{link_subprotocol},
      .path = listener.path,
      .origins = {settings_.tickets.origins, settings_.web.has_network_key && !settings_.tickets.accepts},
      .other_protocol =
          "this port takes boato links only, over WebSocket; a reverse proxy "
          "must pass on the headers Upgrade and Connection, with HTTP/1.1",
      .other_origin = settings_.tickets.accepts || !settings_.tickets.origins.empty()
                          ? "the origin of the page is not in tickets.origins"
                          : "pages of this origin may not connect to a node without a network key"};
  layers.push_back(std::make_unique<transport::WebSocketLayer>(
      [rule = std::move(rule), address = listener.host_and_port(), &forwarded_for](std::string_view request) {
        transport::Upgrade answer = transport::answer_upgrade(request, rule, address);
        forwarded_for = answer.forwarded_for;
        return answer;
      }));
  return layers;
}

std::vector<std::string> WebLayers::problems() const {
  std::vector<std::string> found;
  for (const auto* tls : {&server_, &client_})
    if (*tls && !(*tls)->error().empty())
      found.push_back((*tls)->error() + "; the former file stays in use, but the next start would fail");
  if (!server_) return found;
  const std::chrono::system_clock::time_point expires{std::chrono::seconds{std::min<std::uint64_t>(
      transport::certificate_expires_us(server_->loaded()) / 1'000'000, std::uint64_t{1} << 33)}};
  const auto days = std::chrono::floor<std::chrono::days>(expires - std::chrono::system_clock::now()).count();
  constexpr int warned_days = 14;
  if (days < warned_days)
    found.push_back(
        "the certificate in network.tls_cert_file " +
        (days < 0 ? "has expired, so peers refuse this node's wss:// URL"
                  : "expires in less than " + std::to_string(days + 1) + (days == 0 ? " day" : " days")) +
        ": replace the file");
  return found;
}

}  // namespace boato
