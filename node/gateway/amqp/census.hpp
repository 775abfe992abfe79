// SPDX-License-Identifier: Apache-2.0
// Counts the consumers of each queue at all gateways: for declare-ok, if-unused, exclusive consumers and
// auto-delete.
#pragma once

#include "node/gateway/amqp/catalog.hpp"

namespace boato::gateway::amqp {

class Census {
 public:
  explicit Census(Catalog& catalog) : catalog_{catalog} {}

  // After a refusal the consumer is not counted.
  void add(const QueueRecord& queue, bool exclusive, const Reply<>& reply);
  // `done` runs when the table has the change, or cannot take it.
  void remove(const QueueRecord& queue, const std::function<void()>& done);
  [[nodiscard]] std::uint64_t count(const std::string& queue) const;
  // Erases the entries of gateways that are gone, and repairs those of this one. `on_erased` gets a queue's
  // name.
  void sweep(const std::function<void(const std::string&)>& on_erased);

 private:
  struct Local {
    std::uint32_t count = 0;
    bool exclusive = false, shared = true;  // shared: the table has it
    bool writing = false;
    std::vector<Reply<>> waiting;  // for the next write
  };
  struct Others {
    std::uint64_t count = 0;
    bool exclusive = false;
  };

  [[nodiscard]] Others others(const std::string& queue) const;
  [[nodiscard]] TableChange change_for(const std::string& queue, const Local& local) const;
  void publish(const std::string& queue, const Reply<>& reply);
  void write(const std::string& queue);

  Catalog& catalog_;
  std::map<std::string, Local> locals_;
};

}  // namespace boato::gateway::amqp
