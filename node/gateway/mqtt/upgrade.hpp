// SPDX-License-Identifier: Apache-2.0
// The HTTP request that opens a WebSocket (RFC 6455, section 4.2). It does no I/O.
#pragma once

#include <string>
#include <string_view>

namespace boato::gateway::mqtt {

struct Upgrade {
  std::size_t size = 0;  // of the request; 0: it is incomplete
  std::string response{};
  std::string_view refusal{};  // empty: the connection is a WebSocket now
};

[[nodiscard]] Upgrade answer_upgrade(std::string_view input);

}  // namespace boato::gateway::mqtt
