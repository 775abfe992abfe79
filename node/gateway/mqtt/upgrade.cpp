// SPDX-License-Identifier: Apache-2.0
#include "node/gateway/mqtt/upgrade.hpp"

#include <http_parser.h>
#include <openssl/evp.h>

#include <algorithm>
#include <array>
#include <map>

namespace boato::gateway::mqtt {
namespace {

constexpr std::size_t request_bytes_max = std::size_t{16} << 10;

struct HttpHeaders {
  std::string name;                           // of the header that is being parsed
  std::map<std::string, std::string> values;  // by lower-case name; repeated headers are joined with commas
};

std::string lower_case(std::string text) {
  for (char& letter : text)
    if (letter >= 'A' && letter <= 'Z') letter = static_cast<char>(letter - 'A' + 'a');
  return text;
}

bool lists_token(std::string list, const std::string& token) {
  std::erase_if(list, [](char letter) { return letter == ' ' || letter == '\t'; });
  return (',' + list + ',').find(',' + token + ',') != std::string::npos;
}

// The parser gets the whole request at once, so it reports each name and value in one piece.
bool parse_upgrade(std::string_view request, HttpHeaders& headers) {
  http_parser_settings callbacks{};
  callbacks.on_header_field = [](http_parser* parser, const char* text, std::size_t size) {
    static_cast<HttpHeaders*>(parser->data)->name = lower_case({text, size});
    return 0;
  };
  callbacks.on_header_value = [](http_parser* parser, const char* text, std::size_t size) {
    auto& parsed = *static_cast<HttpHeaders*>(parser->data);
    std::string& value = parsed.values[parsed.name];
    value.append(value.empty() ? "" : ",").append(text, size);
    return 0;
  };
  http_parser parser{};
  http_parser_init(&parser, HTTP_REQUEST);
  parser.data = &headers;
  return http_parser_execute(&parser, &callbacks, request.data(), request.size()) == request.size() &&
         parser.http_errno == HPE_OK && parser.upgrade != 0 && parser.method == HTTP_GET;
}

std::string accept_key(const std::string& key) {
  const std::string text = key + "258EAFA5-E914-47DA-95CA-C5AB0DC85B11";
  std::array<unsigned char, 20> digest{};
  std::array<unsigned char, 29> encoded{};
  EVP_Digest(text.data(), text.size(), digest.data(), nullptr, EVP_sha1(), nullptr);
  EVP_EncodeBlock(encoded.data(), digest.data(), digest.size());
  return {encoded.begin(), encoded.end() - 1};
}

Upgrade refuse_upgrade(std::size_t size, std::string_view reason) {
  return {size,
          "HTTP/1.1 400 Bad Request\r\nConnection: close\r\nSec-WebSocket-Version: 13\r\nContent-Length: " +
              std::to_string(reason.size() + 1) + "\r\n\r\n" + std::string{reason} + '\n',
          reason};
}

}  // namespace

Upgrade answer_upgrade(std::string_view input) {
  if (!std::string_view{"GET "}.starts_with(input.substr(0, 4)))
    return refuse_upgrade(input.size(), "this port takes MQTT over WebSocket only");
  const std::size_t end = input.substr(0, request_bytes_max).find("\r\n\r\n");
  if (end == std::string_view::npos)
    return input.size() < request_bytes_max ? Upgrade{}
                                            : refuse_upgrade(input.size(), "the HTTP request is too long");
  const std::size_t size = end + 4;
  HttpHeaders headers;
  if (!parse_upgrade(input.substr(0, size), headers) ||
      !lists_token(lower_case(headers.values["upgrade"]), "websocket"))
    return refuse_upgrade(size, "this port takes MQTT over WebSocket only");
  const std::string& key = headers.values["sec-websocket-key"];
  if (key.size() != 24 || !lists_token(headers.values["sec-websocket-version"], "13"))
    return refuse_upgrade(size, "the WebSocket key or version is invalid");
  if (!lists_token(headers.values["sec-websocket-protocol"], "mqtt"))
    return refuse_upgrade(size, "the WebSocket subprotocol must be mqtt");
  return {size,
          "HTTP/1.1 101 Switching Protocols\r\nUpgrade: websocket\r\nConnection: Upgrade\r\n"
          "Sec-WebSocket-Protocol: mqtt\r\nSec-WebSocket-Accept: " +
              accept_key(key) + "\r\n\r\n"};
}

}  // namespace boato::gateway::mqtt
