// SPDX-License-Identifier: Apache-2.0
#include "node/gateway/mqtt/websocket/upgrade.hpp"

#include <boost/beast/http/empty_body.hpp>
#include <boost/beast/http/parser.hpp>
#include <openssl/evp.h>

#include <algorithm>
#include <array>
#include <map>

namespace boato::gateway::mqtt {
namespace {

constexpr std::size_t request_bytes_max = std::size_t{16} << 10;

// The values by lower-case name. Repeated headers are joined with commas.
using HttpHeaders = std::map<std::string, std::string>;

std::string lower_case(std::string text) {
  for (char& letter : text)
    if (letter >= 'A' && letter <= 'Z') letter = static_cast<char>(letter - 'A' + 'a');
  return text;
}

bool lists_token(std::string list, const std::string& token) {
  std::erase_if(list, [](char letter) { return letter == ' ' || letter == '\t'; });
  return (',' + list + ',').find(',' + token + ',') != std::string::npos;
}

bool parse_upgrade(std::string_view request, HttpHeaders& headers) {
  namespace http = boost::beast::http;
  http::request_parser<http::empty_body> parser;
  parser.header_limit(request_bytes_max);
  boost::beast::error_code error;
  const std::size_t used = parser.put(boost::asio::const_buffer{request.data(), request.size()}, error);
  if (error || used != request.size() || !parser.is_done() || !parser.upgrade()) return false;
  for (const auto& field : parser.get()) {
    std::string& value = headers[lower_case({field.name_string().data(), field.name_string().size()})];
    value.append(value.empty() ? "" : ",").append(field.value().data(), field.value().size());
  }
  return true;
}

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
      return listed == "*" || lower_case(listed) == origin;
    });
  if (rule.needs_password) return true;
  return is_loopback_host(host_part(local_address)) ? is_loopback_host(host_part(origin))
                                                    : host_part(origin) == host_part(host);
}

std::string accept_key(const std::string& key) {
  const std::string text = key + "258EAFA5-E914-47DA-95CA-C5AB0DC85B11";
  std::array<unsigned char, 20> digest{};
  std::array<unsigned char, 29> encoded{};
  EVP_Digest(text.data(), text.size(), digest.data(), nullptr, EVP_sha1(), nullptr);
  EVP_EncodeBlock(encoded.data(), digest.data(), digest.size());
  return {encoded.begin(), encoded.end() - 1};
}

Upgrade refuse_upgrade(std::size_t size, std::string_view reason,
                       const std::string& status = "400 Bad Request") {
  return {size,
          "HTTP/1.1 " + status + "\r\nConnection: close\r\nSec-WebSocket-Version: 13\r\nContent-Length: " +
              std::to_string(reason.size() + 1) + "\r\n\r\n" + std::string{reason} + '\n',
          reason};
}

}  // namespace

Upgrade answer_upgrade(std::string_view input, const OriginRule& origins, std::string_view local_address) {
  if (!std::string_view{"GET "}.starts_with(input.substr(0, 4)))
    return refuse_upgrade(input.size(), "this port takes MQTT over WebSocket only");
  const std::size_t end = input.substr(0, request_bytes_max).find("\r\n\r\n");
  if (end == std::string_view::npos)
    return input.size() < request_bytes_max ? Upgrade{}
                                            : refuse_upgrade(input.size(), "the HTTP request is too long");
  const std::size_t size = end + 4;
  HttpHeaders headers;
  if (!parse_upgrade(input.substr(0, size), headers) ||
      !lists_token(lower_case(headers["upgrade"]), "websocket"))
    return refuse_upgrade(size, "this port takes MQTT over WebSocket only");
  const std::string& key = headers["sec-websocket-key"];
  if (key.size() != 24 || !lists_token(headers["sec-websocket-version"], "13"))
    return refuse_upgrade(size, "the WebSocket key or version is invalid");
  if (!lists_token(headers["sec-websocket-protocol"], "mqtt"))
    return refuse_upgrade(size, "the WebSocket subprotocol must be mqtt");
  if (headers.contains("origin") &&
      !allows_origin(origins, lower_case(headers["origin"]), lower_case(headers["host"]), local_address))
    return refuse_upgrade(size, "pages of this origin may not connect: add it to mqtt.ws_origins",
                          "403 Forbidden");
  return {size,
          "HTTP/1.1 101 Switching Protocols\r\nUpgrade: websocket\r\nConnection: Upgrade\r\n"
          "Sec-WebSocket-Protocol: mqtt\r\nSec-WebSocket-Accept: " +
              accept_key(key) + "\r\n\r\n"};
}

}  // namespace boato::gateway::mqtt
