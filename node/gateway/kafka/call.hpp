// SPDX-License-Identifier: Apache-2.0
// One request of a client, until it is answered. Loop thread only.
#pragma once

#include "node/gateway/common/client.hpp"
#include "node/gateway/kafka/responses.hpp"

namespace boato::gateway::kafka {

struct Call {
  std::string frame;
  RequestHeader header;
  RequestBody body;
  std::shared_ptr<Client> client;
  std::uint64_t connection = 0;
  bool tls = false;
  // Call it once, with the body of the response. An empty body sends nothing.
  std::function<void(std::string)> answer;

  [[nodiscard]] bool since(int version) const { return header.since(version); }
};

using CallPtr = std::shared_ptr<const Call>;

}  // namespace boato::gateway::kafka
