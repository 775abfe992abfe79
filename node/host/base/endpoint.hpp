// SPDX-License-Identifier: Apache-2.0
// Addresses and URLs as people write them.
#pragma once

#include <boato/result.hpp>

#include "overlay/base/address_kinds.hpp"

#include <optional>
#include <string>
#include <string_view>

namespace boato {

// "host:port" or "ID@host:port": then whoever answers must be that peer. A ws:// or wss:// URL has the same
// parts, a default port and a path.
struct Endpoint {
  enum class Scheme : std::uint8_t { tcp, ws, wss };
  std::string text;
  std::string host;
  std::uint16_t port = 0;
  std::optional<PeerId> id{};
  std::optional<Address> address{};  // if `host` is an IP address without a zone
  std::string zone{};                // of an IPv6 address: the name or the number of an interface
  Scheme scheme{};
  std::string path{};  // of a URL, with its query; may be empty

  [[nodiscard]] bool is_url() const { return scheme != Scheme::tcp; }
  [[nodiscard]] std::string host_and_port() const;
  // How this endpoint is written if it listens at that address.
  [[nodiscard]] std::string text_at(const Address& real) const;
};

// Errors: bad_config.
[[nodiscard]] Result<Endpoint> parse_endpoint(std::string_view text);

}  // namespace boato
