// SPDX-License-Identifier: Apache-2.0
// The two ways in which a reverse proxy states the address of its client: the PROXY protocol, in versions 1
// and 2, and the HTTP header X-Forwarded-For.
#pragma once

#include "node/host/base/address_range.hpp"

#include <cstdint>
#include <optional>
#include <span>
#include <string_view>

namespace boato {

struct ProxyHeader {
  enum class State : std::uint8_t { incomplete, absent, complete, malformed };
  State state{};
  std::size_t size = 0;
  std::optional<Address> client{};  // empty for a connection that the proxy has made for itself
};

// `input` has the first bytes of a connection.
[[nodiscard]] ProxyHeader parse_proxy_header(std::string_view input);

// Each proxy appends the address that it has seen, and a client can forge the entries before that. The list
// is therefore read from its end, for as long as the last address found is that of a trusted proxy.
[[nodiscard]] Address client_behind(Address hop, std::string_view forwarded_for,
                                    std::span<const AddressRange> trusted);

}  // namespace boato
