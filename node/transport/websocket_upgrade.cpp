// SPDX-License-Identifier: Apache-2.0
#include "node/transport/websocket_upgrade.hpp"

#include "node/transport/http_head.hpp"
#include "node/util/ascii_case.hpp"
#include "node/util/printable.hpp"

#include <openssl/evp.h>
#include <sodium.h>

#include <algorithm>
#include <array>

namespace boato::transport {
namespace {

std::string_view host_part(std::string_view address) {
  if (const std::size_t scheme = address.find("://"); scheme != std::string_view::npos)
    address.remove_prefix(scheme + 3);
  return address.substr(0, address.starts_with('[') ? address.find(']') + 1 : address.find(':'));
}

bool is_loopback_host(std::string_view host) {
  return host == "localhost" || host == "[::1]" ||
         (host.starts_with("127.") && host.find_first_not_of("0123456789.") == std::string_view::npos);
}

// A web site can point its own name at 127.0.0.1, so on loopback an equal Host header proves nothing.
bool allows_origin(const OriginRule& rule, const std::string& origin, const std::string& host,
                   std::string_view local_address) {
  if (!rule.listed.empty())
    return std::ranges::any_of(rule.listed, [&](const std::string& listed) {
      return listed == "*" || ascii_lower(listed) == origin;
    });
  if (rule.needs_password) return true;
  return is_loopback_host(host_part(local_address)) ? is_loopback_host(host_part(origin))
                                                    : host_part(origin) == host_part(host);
}

template <std::size_t Size>
std::string base64_of(const std::array<unsigned char, Size>& bytes) {
  std::array<unsigned char, (Size + 2) / 3 * 4 + 1> encoded{};
  EVP_EncodeBlock(encoded.data(), bytes.data(), Size);
  return {encoded.begin(), encoded.end() - 1};
}

std::string accept_key(const std::string& key) {
  const std::string text = key + "258EAFA5-E914-47DA-95CA-C5AB0DC85B11";
  std::array<unsigned char, 20> digest{};
  EVP_Digest(text.data(), text.size(), digest.data(), nullptr, EVP_sha1(), nullptr);
  return base64_of(digest);
}

// Proxies differ in whether they keep a final slash.
std::string_view plain_path(std::string_view target) {
  target = target.substr(0, target.find('?'));
  while (target.ends_with('/')) target.remove_suffix(1);
  return target;
}

Upgrade refuse_upgrade(std::size_t size, std::string reason, std::string_view status = "400 Bad Request") {
  return {size, refusal_response(status, reason), std::move(reason)};
}

// A node states its reason in one line of text. Other servers send a page, so the status has to tell.
std::string explain_refusal(const HttpHead& head, std::string_view body) {
  constexpr std::size_t quoted_max = 160;
  const std::string_view line = body.substr(0, std::min(body.find_first_of("\r\n"), quoted_max));
  if (head.header("content-type").starts_with("text/plain") &&
      head.headers.contains("sec-websocket-version") && !line.empty())
    return ": " + printable(line);
  if (head.headers.contains("location"))
    return ": the URL has moved to " + printable(head.header("location").substr(0, quoted_max));
  if (head.status == 404 || head.status / 100 == 2) return ": check that the URL's path leads to a node";
  if (head.status >= 502 && head.status <= 504) return ": no node answers behind it";
  return head.status == 400 ? ": check the URL's scheme, and that a reverse proxy passes WebSocket on" : "";
}

}  // namespace

std::string refusal_response(std::string_view status, std::string_view reason) {
  return "HTTP/1.1 " + std::string{status} +
         "\r\nConnection: close\r\nSec-WebSocket-Version: 13\r\nContent-Type: "
         "text/plain\r\nContent-Length: " +
         std::to_string(reason.size() + 1) + "\r\n\r\n" + std::string{reason} + '\n';
}

Upgrade answer_upgrade(std::string_view input, const UpgradeRule& rule, std::string_view local_address) {
  const HttpHead head = parse_get_request(input);
  if (head.state == HttpHead::State::incomplete) return {};
  if (head.state == HttpHead::State::too_long)
    return refuse_upgrade(head.size, "the HTTP request is too long");
  if (head.state == HttpHead::State::complete && !rule.path.empty() &&
      plain_path(head.target) != plain_path(rule.path))
    return refuse_upgrade(head.size, "the node listens at another path", "404 Not Found");
  if (!head.is_upgrade || head.has_body || !head.lists("upgrade", "websocket"))
    return refuse_upgrade(head.size, rule.other_protocol);
  const std::string key = head.header("sec-websocket-key");
  if (key.size() != 24 || !head.lists("sec-websocket-version", "13"))
    return refuse_upgrade(head.size, "the WebSocket key or version is invalid");
  const bool names_subprotocol = head.lists("sec-websocket-protocol", rule.subprotocol);
  if (!names_subprotocol && (rule.needs_subprotocol || head.headers.contains("sec-websocket-protocol")))
    return refuse_upgrade(head.size, "the WebSocket subprotocol must be " + rule.subprotocol);
  if (head.headers.contains("origin") && !allows_origin(rule.origins, ascii_lower(head.header("origin")),
                                                        ascii_lower(head.header("host")), local_address))
    return refuse_upgrade(head.size, rule.other_origin, "403 Forbidden");
  return {head.size,
          "HTTP/1.1 101 Switching Protocols\r\nUpgrade: websocket\r\nConnection: Upgrade\r\n" +
              (names_subprotocol ? "Sec-WebSocket-Protocol: " + rule.subprotocol + "\r\n" : "") +
              "Sec-WebSocket-Accept: " + accept_key(key) + "\r\n\r\n",
          {},
          head.header("x-forwarded-for")};
}

UpgradeRequest::UpgradeRequest(std::string_view host, std::string_view target, std::string_view subprotocol) {
  std::array<unsigned char, 16> nonce{};
  randombytes_buf(nonce.data(), nonce.size());
  key_ = base64_of(nonce);
  text_ = "GET " + std::string{target} + " HTTP/1.1\r\nHost: " + std::string{host} +
          "\r\nUser-Agent: boato\r\nUpgrade: websocket\r\nConnection: Upgrade\r\nSec-WebSocket-Version: 13"
          "\r\nSec-WebSocket-Protocol: " +
          std::string{subprotocol} + "\r\nSec-WebSocket-Key: " + key_ + "\r\n\r\n";
}

UpgradeRequest::Verdict UpgradeRequest::judge(std::string_view response) const {
  const HttpHead head = parse_response(response);
  if (head.state == HttpHead::State::incomplete) return {};
  if (head.state != HttpHead::State::complete)
    return {head.size, "the server does not answer in HTTP: check the URL's scheme and port"};
  if (head.status != 101)
    return {head.size,
            "the server answers " + head.status_text() + explain_refusal(head, response.substr(head.size))};
  if (!head.lists("upgrade", "websocket") || head.header("sec-websocket-accept") != accept_key(key_) ||
      head.headers.contains("sec-websocket-extensions"))
    return {head.size, "the server's answer does not open the WebSocket that was requested"};
  return {head.size};
}

}  // namespace boato::transport
