// SPDX-License-Identifier: Apache-2.0
// An exclusive queue. Its messages are in the memory of this gateway.
#pragma once

#include "node/gateway/amqp/store.hpp"
#include "node/loop/loop.hpp"

#include <deque>

namespace boato::gateway::amqp {

// What the local queues of a gateway share.
struct LocalQueueHost {
  Loop& loop;
  std::size_t bytes_max = 0;  // one queue may use a quarter of it
  std::function<void(const QueueRecord& queue, Message message, std::string_view reason)> on_dead{};
  std::shared_ptr<std::size_t> bytes = std::make_shared<std::size_t>(0);
};

class LocalQueue final : public QueueStore, public std::enable_shared_from_this<LocalQueue> {
 public:
  LocalQueue(LocalQueueHost host, QueueRecord record)
      : QueueStore{std::move(record)}, host_{std::move(host)} {}

  // Discards the messages, and tells the taps.
  void close();

  [[nodiscard]] bool is_deleted() const override { return closed_; }
  Result<void> put(const Message& message, const Done& done) override;
  [[nodiscard]] std::shared_ptr<Tap> tap(const TapOptions& options) override;
  void get(const std::vector<DeliveryPtr>& finished, const Reply<Taken>& reply) override;
  void count(const Reply<std::uint64_t>& reply) override;
  void purge(const Reply<std::uint64_t>& reply) override;

 private:
  using TimePoint = std::chrono::steady_clock::time_point;
  struct Entry {
    Message message;
    TimePoint expires = TimePoint::max();
    std::uint64_t tries = 0;
    bool is_immediate = false;  // its time to live is 0
  };
  using Entries = std::map<std::uint64_t, Entry>;  // by falling priority, then by arrival
  class Outlet;
  class Held;

  // Of all consumers. They get so many waiting messages at the end of this iteration.
  [[nodiscard]] std::uint64_t credit() const;
  void schedule();
  void dispatch();
  void expire();
  void drop_excess();
  Entries::node_type take_first();
  void give_back(Entries::node_type entry);

  void forget(const Entry& entry);
  void bury(Entry entry, std::string_view reason);

  const LocalQueueHost host_;
  Entries waiting_;
  std::deque<std::weak_ptr<Outlet>> outlets_;  // the next in turn is first
  std::uint64_t arrivals_ = 0;
  std::size_t bytes_ = 0, waiting_bytes_ = 0;  // in memory, and of the waiting bodies
  bool scheduled_ = false, closed_ = false;
  Loop::Handle expiry_;
};

}  // namespace boato::gateway::amqp
