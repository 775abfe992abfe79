// SPDX-License-Identifier: Apache-2.0
// Logs the settings that the gateway accepts although they have no effect.
#pragma once

#include "node/gateway/amqp/codec.hpp"
#include "node/gateway/common/service.hpp"

#include <set>

namespace boato::gateway::amqp {

class Warnings {
 public:
  explicit Warnings(LogLine log) : log_{std::move(log)} {}

  // A repeated warning is not logged.
  void ignored(const std::string& what);
  // `kind` is "queue", "exchange" or "consumer".
  void check_arguments(std::string_view kind, const amqp_table_t& arguments);

 private:
  const LogLine log_;
  std::set<std::string> logged_;
};

}  // namespace boato::gateway::amqp
