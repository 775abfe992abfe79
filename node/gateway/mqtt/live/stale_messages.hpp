// SPDX-License-Identifier: Apache-2.0
// A node that resumes reads old messages from connections that other gateways have ended meanwhile. No fence
// stops those with QoS 0, so their receivers leave them out. They would follow the client's will or its next
// connection.
#pragma once

#include "node/gateway/mqtt/state/record_store.hpp"

namespace boato::gateway::mqtt {

class StaleMessages {
 public:
  explicit StaleMessages(const RecordStore& records) : records_{records} {}

  void on_kept(std::uint64_t number, const Message& message);
  // The numbers of mqtt/kept begin again.
  void on_restart();
  // The event of mqtt/live was published before its gateway knew of its fence, and its connection has ended.
  [[nodiscard]] bool includes(const Event& event) const;

 private:
  struct Will {
    std::uint64_t number = 0;
    PeerId gateway;
  };
  const RecordStore& records_;
  std::map<std::string, std::uint64_t> fences_;  // the number of each gateway's last one
  std::uint64_t last_fence_ = 0;
  std::map<std::string, Will, std::less<>> wills_;  // by client
};

}  // namespace boato::gateway::mqtt
