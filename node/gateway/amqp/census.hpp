// SPDX-License-Identifier: Apache-2.0
// Counts the consumers of each queue at all gateways: for declare-ok, if-unused, exclusive consumers,
// auto-delete and consumer priorities.
#pragma once

#include "node/gateway/amqp/catalog.hpp"
#include "node/gateway/amqp/ranking.hpp"

namespace boato::gateway::amqp {

// Some gateway has a consumer of this queue with more credit than the queue knows.
[[nodiscard]] bool has_batch_consumer(Catalog& catalog, const std::string& queue);

class Census {
 public:
  struct Entrant {
    bool exclusive = false;
    Ranking::Priority priority = 0;
    bool asks_in_batches = true;
  };

  explicit Census(Catalog& catalog);

  // After a refusal the consumer is not counted.
  void add(const QueueRecord& queue, const Entrant& consumer, const Reply<>& reply);
  // For a consumer that is counted.
  [[nodiscard]] std::shared_ptr<Ranking> ranking(const std::string& queue) const {
    return locals_.at(queue).ranking;
  }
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
    bool writing = false, asks_in_batches = false;
    bool is_stale = false;  // the claim has changed during the write
    std::shared_ptr<Ranking> ranking = std::make_shared<Ranking>();
    std::vector<Reply<>> waiting;  // for the next write
  };
  struct Others {
    std::uint64_t count = 0;
    bool exclusive = false;
    Ranking::Priority lowest = INT64_MAX, claim = INT64_MIN;
  };

  [[nodiscard]] Others others(const std::string& queue) const;
  [[nodiscard]] TableChange change_for(const std::string& queue, const Local& local) const;
  void publish(const std::string& queue, const Reply<>& reply);
  void read_claims(const std::string& queue);
  void write(const std::string& queue);

  Catalog& catalog_;
  std::map<std::string, Local> locals_;
};

}  // namespace boato::gateway::amqp
