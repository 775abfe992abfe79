// SPDX-License-Identifier: Apache-2.0
// One process as a producer and a worker of one queue. It reports every answer to the oracle.
#pragma once

#include "tools/sim/queues/queue_oracle.hpp"

namespace boato::sim {

class QueueUser {
 public:
  struct Role {
    bool produces = false, works = false;
    bool misbehaves = false;  // it also nacks, releases, extends, stalls and forgets
  };
  // Publishes a whole event in the queue's topic.
  using Publish = std::function<std::optional<Seq>(Bytes event)>;

  QueueUser(QueueOracle& oracle, const QueueSpec& spec, Rng rng, Publish publish)
      : oracle_{oracle}, spec_{spec}, rng_{rng}, publish_{std::move(publish)} {}

  void on_ordered(const OrderedNotice& ordered);
  void run(Time now, queue::Client& client, Role role);
  // Puts a message that needs a keeper's verdict.
  void put_probe(Time now, const queue::Client& client, MessageId id);
  [[nodiscard]] Time next_deadline() const;

 private:
  struct SentPut {
    MessageId id = 0;
    bool needs_verdict = false;
    std::uint64_t number = 0;
  };
  struct Task {
    queue::LeaseId lease = 0;
    MessageId id = 0;
    queue::Action action{};
    Duration duration{};
    bool passes_on = false;  // the acknowledgement is an ack_and_put
  };

  void put(Time now, const queue::Client& client, MessageId id, queue::Put options);
  void produce(Time now, const queue::Client& client);
  void take_answers(queue::Client& client);
  void plan_work(Time now, queue::LeaseId lease, MessageId id, bool misbehaves);
  void do_task(Time now, queue::Client& client, const Task& task);

  QueueOracle& oracle_;
  const QueueSpec& spec_;
  const std::size_t queue_ = oracle_.index_of(spec_.name);
  Rng rng_;
  const Publish publish_;
  const std::size_t capacity_ = 1 + rng_.below(6);
  Time put_at_ = never;
  std::map<Seq, SentPut> puts_;
  std::multimap<Time, Task> tasks_;
  std::map<queue::Ticket, Task> asked_;
  queue::Ticket last_ticket_ = 0;
};

}  // namespace boato::sim
