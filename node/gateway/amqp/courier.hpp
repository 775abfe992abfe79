// SPDX-License-Identifier: Apache-2.0
// Carries messages to the local queues of other gateways, as unicast events of the topic "boato/amqp/inbox".
// The records of one loop iteration for one peer form a batch. An event has a part of it, behind the batch's
// number, the part's offset and the batch's size. A record is a letter and a ticket, and then:
// 'p', a put: the queue's ID and name, the time to live (-1: none), exchange, routing key, properties, body.
// 'a', its answer: a byte that is 1 if the queue is full.
#pragma once

#include "node/gateway/amqp/catalog.hpp"
#include "node/gateway/amqp/store.hpp"
#include "node/gateway/common/fields.hpp"
#include "node/gateway/common/service.hpp"

#include <deque>

namespace boato::gateway::amqp {

class Courier {
 public:
  // It puts a message into a local queue of this gateway. Errors: queue_full.
  using Receiver =
      std::function<Result<void>(std::string_view queue, std::uint64_t id, const Message& message)>;

  Courier(Context& context, Catalog& catalog, Receiver receiver);
  // For a ServiceFactory: it waits for the peer.
  Result<void> join();
  // As QueueStore::put. Errors: would_block. `done` may get queue_full or unreachable.
  Result<void> put(const QueueRecord& queue, const Message& message, const Done& done);
  // The handler gets a gateway that has left the overlay while messages wait for its answer.
  void on_departure(std::function<void(const PeerId&)> handler) { on_departure_ = std::move(handler); }
  // The unanswered messages for this queue count as deleted with it, so their puts succeed.
  void on_deleted(std::uint64_t queue);

 private:
  struct Unanswered {
    std::chrono::steady_clock::time_point deadline;
    Done done;
    PeerId to;
    std::uint64_t queue = 0;
  };
  struct Batch {
    std::uint64_t number = 0;
    std::string records{};
    std::size_t sent = 0;
    std::vector<std::uint64_t> tickets{};  // of its puts
  };

  // The batch that takes further records for this peer. It is sent at the end of the iteration.
  Batch& open_batch(const PeerId& to);
  void flush();
  // False: the rest must be sent later.
  bool send(const PeerId& to, Batch& batch);
  // The gateways that were members once, are none now, and owe an answer.
  Async<std::set<PeerId>> departed();
  Async<> watch_receivers();
  void on_part(const Event& event);
  void on_put(const PeerId& from, std::uint64_t ticket, FieldReader& reader);
  void answer(std::uint64_t ticket, const Result<void>& result);

  Context& context_;
  Catalog& catalog_;
  const Receiver receiver_;
  std::function<void(const PeerId&)> on_departure_;
  std::set<PeerId> seen_;
  bool watching_ = false;
  const std::size_t part_bytes_;
  Topic topic_;
  Subscription subscription_;
  std::uint64_t last_number_;  // of tickets and batches
  std::map<std::uint64_t, Unanswered> unanswered_;
  std::map<PeerId, std::deque<Batch>> outgoing_;
  std::map<PeerId, Batch> incoming_;
  Loop::Handle seconds_, retry_;
};

}  // namespace boato::gateway::amqp
