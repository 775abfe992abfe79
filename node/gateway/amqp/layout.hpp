// SPDX-License-Identifier: Apache-2.0
// The exchanges, queues and bindings, and the queues that a message reaches through them. All names are
// scoped.
#pragma once

#include "node/gateway/amqp/routes.hpp"

namespace boato::gateway::amqp {

class Layout {
 public:
  // An entry of the table has changed. The value is null if it was erased.
  void apply(const std::string& key, const std::string* value);

  // Null if there is none. The pointers are valid until the next change.
  [[nodiscard]] const ExchangeRecord* exchange(std::string_view name) const;
  [[nodiscard]] const QueueRecord* queue(std::string_view name) const;
  [[nodiscard]] const QueueRecord* queue_of_native(std::string_view native) const;
  [[nodiscard]] const std::map<std::string, QueueRecord, std::less<>>& queues() const { return queues_; }
  [[nodiscard]] const Routes& routes() const { return routes_; }
  // False: its source or its destination was deleted.
  [[nodiscard]] bool is_current(const Binding& binding) const;

  // It follows bindings between exchanges, and alternate exchanges. A queue may occur more than once.
  [[nodiscard]] std::vector<std::string> reach(const std::string& first,
                                               std::span<const std::string_view> keys,
                                               std::string_view properties) const;

 private:
  std::map<std::string, ExchangeRecord, std::less<>> exchanges_;
  std::map<std::string, QueueRecord, std::less<>> queues_;
  std::map<std::string, std::string, std::less<>> renamed_;  // by the name of the boato queue
  Routes routes_;
};

}  // namespace boato::gateway::amqp
