// SPDX-License-Identifier: Apache-2.0
// The HTTP request that opens a WebSocket (RFC 6455, section 4.2). It does no I/O.
#pragma once

#include <string>
#include <string_view>
#include <vector>

namespace boato::gateway::mqtt {

struct Upgrade {
  std::size_t size = 0;  // of the request; 0: it is incomplete
  std::string response{};
  std::string_view refusal{};  // empty: the connection is a WebSocket now
};

// Which web pages may connect. A client that sends no Origin header is no page.
struct OriginRule {
  std::vector<std::string> listed;  // if it is not empty, no others may
  bool needs_password = false;      // without a list: any page may, and else only those of the gateway's host
};

// `local_address` is the "host:port" at which the connection has arrived.
[[nodiscard]] Upgrade answer_upgrade(std::string_view input, const OriginRule& origins,
                                     std::string_view local_address);

}  // namespace boato::gateway::mqtt
