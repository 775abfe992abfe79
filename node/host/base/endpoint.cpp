// SPDX-License-Identifier: Apache-2.0
#include "node/host/base/endpoint.hpp"

#include "node/util/ascii_case.hpp"
#include "overlay/base/text.hpp"

#include <algorithm>
#include <charconv>

namespace boato {
namespace {

// HTTP allows only ASCII in a request.
std::string escaped_path(std::string_view path) {
  constexpr std::string_view digits = "0123456789ABCDEF";
  std::string escaped = path.starts_with('?') ? "/" : "";
  for (const char letter : path) {
    const auto byte = static_cast<unsigned char>(letter);
    escaped += byte < 0x80 ? std::string{letter} : std::string{'%', digits[byte >> 4], digits[byte & 15]};
  }
  return escaped;
}

// Takes the scheme and the path, and leaves "[ID@]host:port". Returns what is wrong, if anything.
std::string_view take_url_parts(std::string& rest, Endpoint& out) {
  const std::size_t scheme_end = rest.find("://");
  if (scheme_end == std::string::npos) return {};
  const std::size_t id_size = rest.rfind('@', scheme_end) + 1;
  const std::string scheme = ascii_lower(std::string_view{rest}.substr(id_size, scheme_end - id_size));
  rest.erase(id_size, scheme_end + 3 - id_size);
  if (scheme == "tcp") return {};
  if (scheme != "ws" && scheme != "wss") return "the schemes are tcp://, ws:// and wss://";
  out.scheme = scheme == "ws" ? Endpoint::Scheme::ws : Endpoint::Scheme::wss;
  if (std::ranges::any_of(rest,
                          [](unsigned char byte) { return byte <= ' ' || byte == 0x7f || byte == '#'; }))
    return "a URL has no spaces, control characters or #";
  const std::size_t path_at = std::min(rest.find_first_of("/?"), rest.size());
  out.path = escaped_path(std::string_view{rest}.substr(path_at));
  rest.resize(path_at);
  if (rest.find('%') != std::string::npos) return "the host of a URL has no zone";
  const std::size_t last_separator = rest.find_last_of(":]@");
  if (last_separator == std::string::npos || rest[last_separator] != ':')
    rest += scheme == "ws" ? ":80" : ":443";
  return {};
}

}  // namespace

std::string Endpoint::host_and_port() const {
  return (host.find(':') == std::string::npos ? host : '[' + host + ']') + ':' + std::to_string(port);
}

std::string Endpoint::text_at(const Address& real) const {
  return (scheme == Scheme::tcp ? "" : scheme == Scheme::ws ? "ws://" : "wss://") + to_text(real) + path;
}

Result<Endpoint> parse_endpoint(std::string_view text) {
  Endpoint out;
  out.text = std::string{text};
  const auto bad = [&](std::string_view why) {
    return Error{Errc::bad_config,
                 "'" + out.text + "' is not an address (" + std::string{why} +
                     "): write host:port or ID@host:port, or a URL such as wss://host/path"};
  };
  std::string without_url_parts = out.text;
  if (const std::string_view why = take_url_parts(without_url_parts, out); !why.empty()) return bad(why);
  std::string_view rest = without_url_parts;
  if (const auto at = rest.find('@'); at != std::string_view::npos) {
    PeerId id;
    if (!from_text(rest.substr(0, at), id)) return bad("the part before @ is not a 52-character peer id");
    out.id = id;
    rest.remove_prefix(at + 1);
  }
  const auto colon = rest.rfind(':');
  if (colon == std::string_view::npos) return bad("it has no port");
  const std::string_view port = rest.substr(colon + 1);
  const auto [end, error] = std::from_chars(port.data(), port.data() + port.size(), out.port);
  if (error != std::errc{} || end != port.data() + port.size())
    return bad("its port is not a number up to 65535");
  std::string_view host = rest.substr(0, colon);
  if (host.starts_with('[') && host.ends_with(']'))
    host = host.substr(1, host.size() - 2);
  else if (host.find(':') != std::string_view::npos)
    return bad("an IPv6 address must be enclosed in [ ]");
  if (host.empty()) return bad("it has no host");
  out.host = std::string{host};
  if (const auto percent = host.find('%'); percent != std::string_view::npos) {
    out.zone = host.substr(percent + 1);
    Address address;
    if (out.zone.empty() || !from_text('[' + out.host.substr(0, percent) + "]:0", address))
      return bad("only an IPv6 address can have a zone, as in [fe80::1%eth0]");
  }
  if (Address address; from_text(rest, address)) out.address = address;
  // The resolver would read such a number as octal.
  if (!out.address && host.find_first_not_of("0123456789.") == std::string_view::npos &&
      std::ranges::count(host, '.') == 3)
    return bad("an IPv4 address has four numbers up to 255, without leading zeros");
  return out;
}

}  // namespace boato
