// SPDX-License-Identifier: Apache-2.0
// The consuming side of a channel: its consumers, and the deliveries that await an acknowledgement.
#pragma once

#include "node/gateway/amqp/feed.hpp"
#include "node/gateway/amqp/link.hpp"

namespace boato::gateway::amqp {

class Consumers : public std::enable_shared_from_this<Consumers> {
 public:
  enum class Verdict : std::uint8_t { ack, requeue, reject };

  explicit Consumers(ChannelPort port) : port_{std::move(port)} {}

  // A limit for each later consumer, or for the whole channel.
  void set_prefetch(std::uint16_t count, bool whole_channel);
  [[nodiscard]] bool has(const std::string& tag) const { return consumers_.contains(tag); }
  [[nodiscard]] std::size_t size() const { return consumers_.size(); }
  // The next consumer would ask its queue for less than its credit.
  [[nodiscard]] bool asks_in_batches(bool no_ack) const;
  // The census has counted the consumer. `started` runs when the queue knows it, and before any delivery.
  void add(Consumer consumer, std::function<void()> started);
  void cancel(const std::string& tag);
  // Answers basic.get. It calls `sent` afterwards.
  void hand_over(const Taken& taken, bool no_ack, const std::function<void()>& sent);
  // With `multiple`, the tag 0 stands for all.
  Outcome<> settle(std::uint64_t tag, bool multiple, Verdict verdict);
  // Requeues the messages without a verdict, also during a transaction.
  void recover();

  // From now on, verdicts take effect when they are committed.
  void select_transactions() { transactional_ = true; }
  void commit(const Done& done);
  // The messages are unacknowledged again, and stay with this channel.
  void rollback();

  // There may be room for more deliveries.
  void wake();
  // Cancels the consumers whose user has lost the right to read.
  void check_rights();
  // Ends all consumers and requeues the unacknowledged messages. Those that were settled in advance are still
  // sent.
  void cancel_all();
  // The same, and nothing more is sent.
  void stop();

 private:
  struct Unacked {
    DeliveryPtr delivery;
    ConsumerPtr consumer;  // null after basic.get
  };
  // Sends a message with its delivery tag.
  using Send = std::function<void(std::uint64_t tag, bool redelivered, const Message& message)>;

  // For so many more unacknowledged messages.
  [[nodiscard]] std::size_t room() const;
  void end_start();
  void pump();
  void give_back_surplus();
  bool serve_passed_over();
  bool serve(Feed& feed);
  void deliver(Unacked unacked, bool no_ack, const Send& send, const std::function<void()>& on_lost);
  void settle(const Unacked& unacked, Verdict verdict, const Done& done);
  void forget(const Unacked& unacked);
  void revoke(const QueueStore* store);

  const ChannelPort port_;
  std::map<std::string, ConsumerPtr> consumers_;
  std::map<const QueueStore*, std::shared_ptr<Feed>> feeds_;
  std::deque<const QueueStore*> passed_over_;
  Loop::Handle surplus_timer_, turn_timer_;
  const QueueStore* last_served_ = nullptr;
  std::map<std::uint64_t, Unacked> unacked_;
  std::list<std::pair<decltype(unacked_)::node_type, Verdict>> uncommitted_;
  std::size_t prefetched_ = 0;  // of both, without those of basic.get
  const Feed* starting_ = nullptr;
  std::function<void()> on_started_;
  std::uint64_t last_tag_ = 0;
  std::size_t settling_bytes_ = 0;  // of messages that are settled before they are sent
  std::uint16_t consumer_prefetch_ = 0, channel_prefetch_ = 0;
  bool pump_due_ = false, stopped_ = false, transactional_ = false;
};

}  // namespace boato::gateway::amqp
