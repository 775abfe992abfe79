// SPDX-License-Identifier: Apache-2.0
#include "node/host/net/client_address.hpp"

#include "node/util/units.hpp"
#include "overlay/base/text.hpp"

#include <algorithm>
#include <string>
#include <vector>

namespace boato {
namespace {

using HeaderState = ProxyHeader::State;

// "PROXY TCP4 client server client_port server_port\r\n"
ProxyHeader parse_text_header(std::string_view input) {
  constexpr std::size_t line_max = 107;
  const std::size_t end = input.substr(0, line_max).find("\r\n");
  if (end == std::string_view::npos)
    return {input.size() < line_max ? HeaderState::incomplete : HeaderState::malformed};
  std::string line{input.substr(0, end)};
  std::ranges::replace(line, ' ', ',');
  const std::vector<std::string> words = parse_list(line);
  if (words.size() >= 2 && words[1] == "UNKNOWN") return {HeaderState::complete, end + 2};
  Address client;
  if (words.size() != 6 || (words[1] != "TCP4" && words[1] != "TCP6") ||
      !from_text((words[1] == "TCP4" ? words[2] : '[' + words[2] + ']') + ':' + words[4], client))
    return {HeaderState::malformed};
  return {HeaderState::complete, end + 2, client};
}

// signature 12 | version and command | family and protocol | length u16 | client | server | ports |
// extensions
ProxyHeader parse_binary_header(std::string_view input) {
  constexpr std::size_t fixed_size = 16, size_max = 4096;
  constexpr unsigned local_command = 0x20, proxy_command = 0x21, tcp_v4 = 0x11, tcp_v6 = 0x21;
  if (input.size() < fixed_size) return {};
  const auto byte = [&](std::size_t i) { return static_cast<std::uint8_t>(input[i]); };
  const auto number = [&](std::size_t i) { return static_cast<std::uint16_t>(byte(i) << 8 | byte(i + 1)); };
  const std::size_t size = fixed_size + number(14);
  if ((byte(12) != local_command && byte(12) != proxy_command) || size > size_max)
    return {HeaderState::malformed};
  if (input.size() < size) return {};
  if (byte(12) == local_command || (byte(13) != tcp_v4 && byte(13) != tcp_v6))
    return {HeaderState::complete, size};
  const std::size_t ip_size = byte(13) == tcp_v4 ? 4 : 16;
  if (size < fixed_size + 2 * ip_size + 4) return {HeaderState::malformed};
  Address client{{0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0xff, 0xff}, number(fixed_size + 2 * ip_size)};
  for (std::size_t i = 0; i < ip_size; ++i) client.ip[client.ip.size() - ip_size + i] = byte(fixed_size + i);
  return {HeaderState::complete, size, client};
}

}  // namespace

ProxyHeader parse_proxy_header(std::string_view input) {
  constexpr std::string_view text_signature = "PROXY ", binary_signature{"\r\n\r\n\0\r\nQUIT\n", 12};
  if (input.starts_with(text_signature)) return parse_text_header(input);
  if (input.starts_with(binary_signature)) return parse_binary_header(input);
  const bool may_become_one = text_signature.starts_with(input) || binary_signature.starts_with(input);
  return {may_become_one ? HeaderState::incomplete : HeaderState::absent};
}

Address client_behind(Address hop, std::string_view forwarded_for, std::span<const AddressRange> trusted) {
  std::vector<std::string> entries = parse_list(forwarded_for);
  for (; !entries.empty() && is_in_any(trusted, hop); entries.pop_back()) {
    if (const auto ip = parse_ip_address(entries.back()))
      hop = *ip;
    else if (!from_text(entries.back(), hop))  // some load balancers add the port
      break;
  }
  return hop;
}

}  // namespace boato
