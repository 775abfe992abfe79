// SPDX-License-Identifier: Apache-2.0
// Carries messages to the local queues of other gateways, as unicast events of the topic "boato/amqp/inbox".
// A put is the byte 'p', a ticket, the queue's ID and name, the time to live (-1: none), the exchange, the
// routing key, the properties and the body. Its answer is the byte 'a', the ticket, and an Errc or 0.
#pragma once

#include "node/gateway/amqp/store.hpp"
#include "node/gateway/common/fields.hpp"
#include "node/gateway/common/service.hpp"

#include <deque>

namespace boato::gateway::amqp {

class Courier {
 public:
  // It puts a message into a local queue of this gateway.
  using Receiver =
      std::function<Result<void>(std::string_view queue, std::uint64_t id, const Message& message)>;

  Courier(Context& context, Receiver receiver);
  // For a ServiceFactory: it waits for the peer.
  Result<void> join();
  // As QueueStore::put.
  Result<void> put(const QueueRecord& queue, const Message& message, const Done& done);

 private:
  struct Unanswered {
    std::chrono::steady_clock::time_point deadline;
    Done done;
  };

  Result<void> send(const PeerId& to, const std::string& payload);
  void on_event(const Event& event);
  void on_put(const PeerId& from, std::uint64_t ticket, FieldReader reader);
  void send_answers();
  void time_out();

  Context& context_;
  const Receiver receiver_;
  Topic topic_;
  Subscription subscription_;
  std::uint64_t last_ticket_;
  std::map<std::uint64_t, Unanswered> unanswered_;
  std::deque<std::pair<PeerId, std::string>> answers_;
  Loop::Handle seconds_, retry_;
};

}  // namespace boato::gateway::amqp
