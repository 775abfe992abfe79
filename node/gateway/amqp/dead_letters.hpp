// SPDX-License-Identifier: Apache-2.0
// Publishes dead letters to the dead-letter exchanges of their queues.
// The keepers of a replicated queue know no exchanges. They forward its dead letters to dead_letters_queue,
// of which one gateway at a time is the consumer.
#pragma once

#include "node/gateway/amqp/poster.hpp"

namespace boato::gateway::amqp {

// Creates dead_letters_queue unless it exists.
[[nodiscard]] Async<Result<Queue>> open_dead_letters_queue(Context& context);

class DeadLetters {
 public:
  DeadLetters(Context& context, Catalog& catalog, Queues& queues);

  // Acknowledges the message once its next queues have it. If that fails, the message is requeued.
  void reject(const DeliveryPtr& delivery, const Done& done);
  void on_second();
  [[nodiscard]] bool idle() const { return waiting_.empty() && unsettled_.empty(); }

 private:
  struct Letter {
    Posting posting;
    Done done;
  };

  // `done` gets an error if the letter may succeed later. It is discarded if no queue takes it.
  void post(const QueueRecord& source, Message message, const Death& death, const Done& done);
  void post_next();
  void settle_after(const DeliveryPtr& delivery, const QueueRecord& source, const Death& death,
                    const Done& done);
  void open();
  void on_forwarded(const DeliveryPtr& delivery, bool refreshed);
  void forget_deleted_queues();

  Context& context_;
  Catalog& catalog_;
  const std::shared_ptr<Poster> poster_;
  std::deque<Letter> waiting_;
  std::size_t waiting_bytes_ = 0;
  std::list<DeliveryPtr> unsettled_;
  bool posting_ = false, opening_ = false;
  std::shared_ptr<Tap> tap_;
  std::map<std::string, Clock::time_point> deleted_;  // by key in the table
};

}  // namespace boato::gateway::amqp
