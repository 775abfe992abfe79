// SPDX-License-Identifier: Apache-2.0
// Changes of exchanges and bindings. Each begins with a refresh, and is answered when all gateways have it.
#pragma once

#include "node/gateway/amqp/catalog.hpp"

namespace boato::gateway::amqp {

class Exchanges {
 public:
  explicit Exchanges(Catalog& catalog) : catalog_{catalog} {}

  // Without a record, it only checks that the exchange exists.
  void declare(const std::string& name, const std::optional<ExchangeRecord>& wanted, const Reply<>& reply);
  void remove(const std::string& name, bool if_unused, const Reply<>& reply);
  // These three set the binding's IDs. A native queue gets an entry with its first binding.
  void bind(const Binding& binding, const QueueRecord& queue, const Reply<>& reply);
  void connect(const Binding& binding, const Reply<>& reply);  // two exchanges
  void unbind(const Binding& binding, const Reply<>& reply);
  // Erases the bindings of deleted queues and exchanges.
  void sweep(const Reply<>& reply);

 private:
  [[nodiscard]] Reply<> then_sweep(const Reply<>& reply);
  void after_refresh(const Reply<>& reply, const std::function<void()>& step);
  // If a condition fails, it calls `again`.
  void write(const std::vector<TableChange>& changes, const Reply<>& reply,
             const std::function<void()>& again);
  void erase_bindings(const std::vector<const Binding*>& bindings, const Reply<>& reply,
                      const std::function<void()>& again);

  Catalog& catalog_;
};

}  // namespace boato::gateway::amqp
