// SPDX-License-Identifier: Apache-2.0
// The names under $SYS, which describe this gateway to its own clients. They are those of mosquitto.
#pragma once

#include "node/gateway/mqtt/delivery/router.hpp"

#include <chrono>

namespace boato::gateway::mqtt {

// Clients cannot publish there. Bridges report their state under $SYS/broker/connection.
[[nodiscard]] inline bool is_server_name(std::string_view name) {
  return (name == "$SYS" || name.starts_with("$SYS/")) && !name.starts_with("$SYS/broker/connection/");
}

class ServerStatus {
 public:
  ServerStatus(const Context& context, Router& router) : context_{context}, router_{router} {}

  // A new subscriber should not wait for the next regular report.
  void report_soon() { seconds_left_ = 0; }
  void on_second(std::size_t clients);

 private:
  void publish(std::string_view name, std::string value);

  const Context& context_;
  Router& router_;
  const std::chrono::steady_clock::time_point started_ = std::chrono::steady_clock::now();
  int seconds_left_ = 0;
};

}  // namespace boato::gateway::mqtt
