// SPDX-License-Identifier: Apache-2.0
// Declares and deletes queues, also those whose connection, node or last consumer has gone, and
// those that have expired.
#pragma once

#include "node/gateway/amqp/exchanges.hpp"
#include "node/gateway/amqp/expiry.hpp"
#include "node/gateway/amqp/queues.hpp"

namespace boato::gateway::amqp {

class QueueAdmin {
 public:
  struct Conditions {
    bool if_unused = false, if_empty = false;
  };

  QueueAdmin(Context& context, Catalog& catalog, Queues& queues, Exchanges& exchanges, Census& census);

  // A connection's number, which owns its exclusive queues until end_connection().
  [[nodiscard]] std::uint64_t begin_connection();
  // The calls that have no reply keep `pending` until they are done.
  void end_connection(std::uint64_t connection, const std::shared_ptr<void>& pending);
  void end_consumer(const QueueRecord& queue, const std::shared_ptr<void>& pending);

  // Refuses a queue that is exclusive to another connection.
  [[nodiscard]] Outcome<> check_owner(const QueueRecord& queue, std::uint64_t connection) const;
  // Finds a queue that the connection can consume from.
  void open(const std::string& name, std::uint64_t connection, const Reply<StorePtr>& reply);
  void declare(const QueueRecord& wanted, std::uint64_t connection, const Reply<StorePtr>& reply,
               unsigned attempts = 8);
  // The reply is the number of messages that waited.
  void remove(const std::string& name, std::uint64_t connection, Conditions conditions,
              const Reply<std::uint64_t>& reply);

  void on_second();
  [[nodiscard]] bool idle() const { return erasing_.empty(); }

 private:
  void begin_declaration(QueueRecord wanted, std::uint64_t connection, const Reply<StorePtr>& reply);
  void reconcile(const QueueRecord& wanted, std::uint64_t connection, const Reply<StorePtr>& reply);
  void create(QueueRecord wanted, std::uint64_t connection, const Reply<StorePtr>& reply);
  void record(QueueRecord wanted, std::vector<TableChange> changes, std::uint64_t connection,
              const std::function<void()>& then, const Reply<StorePtr>& reply);
  void erase(const QueueRecord& queue, const Reply<>& reply);
  void erase_entry(const QueueRecord& queue, const Reply<>& reply);
  void erase_if_unused(const std::string& name, const std::shared_ptr<void>& pending);

  Context& context_;
  Catalog& catalog_;
  Queues& queues_;
  Exchanges& exchanges_;
  Census& census_;
  Expiry expiry_{context_.loop, catalog_, census_};
  std::uint64_t last_connection_ = 0;
  std::set<std::uint64_t> connections_;
  std::map<std::string, std::vector<Reply<>>> erasing_;  // by name
};

}  // namespace boato::gateway::amqp
