// SPDX-License-Identifier: Apache-2.0
// Carries messages to the local queues of other gateways, as unicast events of the topic "boato/amqp/inbox".
// The records of one loop iteration for one peer form a batch. An event has a part of it, behind the batch's
// number, the part's offset and the batch's size. A record is a letter and a ticket, and then:
// 'p', a put: the queue's ID and name, the time to live (-1: none), exchange, routing key, properties, body.
// 'a', its answer: a byte that is 1 if the queue is full.
#pragma once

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

  Courier(Context& context, Receiver receiver);
  // For a ServiceFactory: it waits for the peer.
  Result<void> join();
  // As QueueStore::put. Errors: would_block. `done` may get queue_full or unreachable.
  Result<void> put(const QueueRecord& queue, const Message& message, const Done& done);

 private:
  struct Unanswered {
    std::chrono::steady_clock::time_point deadline;
    Done done;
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
  // False: the peer has no room for the rest.
  bool send(const PeerId& to, Batch& batch);
  void on_part(const Event& event);
  void on_put(const PeerId& from, std::uint64_t ticket, FieldReader& reader);
  void answer(std::uint64_t ticket, const Result<void>& result);

  Context& context_;
  const Receiver receiver_;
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
