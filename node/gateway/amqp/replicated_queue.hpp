// SPDX-License-Identifier: Apache-2.0
// An AMQP queue that is a boato queue. It extends the leases of its deliveries until they are settled.
#pragma once

#include <boato/queue.hpp>

#include "node/gateway/amqp/store.hpp"
#include "node/gateway/common/async_peer.hpp"

#include <list>

namespace boato::gateway::amqp {

class ReplicatedQueue final : public QueueStore, public std::enable_shared_from_this<ReplicatedQueue> {
 public:
  // The function says whether any gateway has a consumer that asks in batches. Only put() needs it.
  ReplicatedQueue(AsyncPeer& peer, QueueRecord record, Queue queue, std::function<bool()> has_batches = {})
      : QueueStore{std::move(record)},
        peer_{peer},
        loop_{peer.loop()},
        queue_{std::move(queue)},
        has_batches_{std::move(has_batches)} {}

  [[nodiscard]] bool is_deleted() const override { return queue_.closed().has_value(); }
  Result<void> put(const Message& message, const Done& done) override;
  [[nodiscard]] std::shared_ptr<Tap> tap(const TapOptions& options) override;
  void get(const std::vector<DeliveryPtr>& finished, const Reply<Taken>& reply) override;
  void await_limits(const std::function<void()>& done) override;
  void count(const Reply<std::uint64_t>& reply) override;
  void purge(const Reply<std::uint64_t>& reply) override;

 private:
  class Leased;

  std::shared_ptr<Leased> adopt(Lease lease);
  void extend_leases();

  AsyncPeer& peer_;
  Loop& loop_;
  Queue queue_;
  const std::function<bool()> has_batches_;
  // Each acknowledgement has a copy while it is on its way. It brings the queue new credit.
  const std::shared_ptr<void> acks_ = std::make_shared<char>();
  bool was_empty_ = false;   // at the last get()
  std::list<Lease> leases_;  // unsettled
  Loop::Handle extensions_;
};

}  // namespace boato::gateway::amqp
