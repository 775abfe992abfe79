// SPDX-License-Identifier: Apache-2.0
// Work queues. Each message goes to one consumer at a time, and comes again until it is acknowledged.
// A Queue is a handle: it may outlive its Peer and then answers Errc::closed. Any thread may use it.
#pragma once

#include <boato/completion.hpp>
#include <boato/event.hpp>
#include <boato/result.hpp>
#include <boato/subscription.hpp>
#include <boato/topic.hpp>

#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

namespace boato {

// They never change. A declaration with other options is a conflict.
struct QueueOptions {
  Durability durability = Durability::memory;
  std::uint32_t replicas = 3;  // or as many as there are
  Duration lease = std::chrono::seconds{30};
  std::uint32_t tries_max = 5;  // 0: no limit
  // The queue for messages whose tries or time to live are used up. It is created if it does not exist.
  // Without one, a message without tries goes to dead_letter_queue(), and one whose time is over is counted
  // and discarded.
  std::string dead_letter{};
  std::uint64_t depth_max = 0;  // of unsettled messages; 0: no limit
  // A binding: every event of a matching topic that satisfies the predicate becomes a message.
  std::string pattern{};
  std::string where{};
  Start from = Start::now();  // in the disk topics that exist when the queue is created
  bool keyed = false;         // only the oldest unsettled message of each key is leased
  std::string place{};        // as in Contract
  bool discard = false;       // a message whose tries are used up is counted and discarded
  // The name of an integer attribute. Waiting messages with a higher value are leased first. A message
  // without it has the priority 0, and higher values than priority_max count as that.
  std::string priority{};
  std::uint8_t priority_max = 255;
  // Only the consumer that came first gets messages. The next one takes over when it ends.
  bool single_consumer = false;
  std::uint64_t bytes_max = 0;  // of the payloads of unsettled messages; 0: no limit
  // The two limits count only waiting messages, and refuse no put. The first waiting message dies instead.
  bool drop_oldest = false;
};

// The queue that receives the messages whose tries are used up. By default it is NAME/dead, and is created
// with its first message. Empty: they are discarded.
[[nodiscard]] std::string dead_letter_queue(std::string_view name, const QueueOptions& options);

struct QueueInfo {
  std::string name;
  QueueOptions options;
  std::vector<PeerId> replicas;
  bool measured = false;      // false: the figures below are not known
  std::uint64_t waiting = 0;  // for a consumer
  std::uint64_t leased = 0, delayed = 0;
  std::uint64_t forwarding = 0;  // dead letters and results of ack_and_put that their queue lacks so far
  std::uint64_t consumers = 0;   // peers with credit or leases
  Duration oldest_age{};         // by the clocks of its publisher and a replica
  std::uint64_t log_bytes = 0;   // approximately, at each replica
  bool full = false;             // a store has no room for further messages
  // Since the queue was created. put = acked + dead + depth().
  std::uint64_t put = 0, acked = 0, redelivered = 0, dead = 0;
  std::uint64_t missed = 0;  // events that were gone before the binding could read them
  std::uint64_t coming = 0;  // of `leased`: on the way to a handler of this peer, or in that handler

  [[nodiscard]] std::uint64_t depth() const { return waiting + leased + delayed; }
};

struct PutOptions {
  // Attributes, key, content type, time to live, on_receipt, on_minority and room_within apply.
  PublishOptions publish{};
  Duration delay{};
  // For ten minutes, another put with this text adds no message. It gets the ID and the number of the first,
  // with Receipt::duplicate.
  std::string once{};
  bool oversize = false;  // the payload may have 16.25 MiB, whatever limits.payload_max is
};

struct NotifyOptions {
  // The most unsettled leases.
  std::uint32_t at_once = 1;
  std::uint64_t count = 0;  // the most messages in all; 0: no limit
  // Gets ready, no_quorum, quorum_back and closed, on the delivery thread. It gets topic_refused if the queue
  // has lost its state; the handler goes on.
  std::function<void(const Status&)> on_status{};
  bool extend = true;  // false: as if Lease::let_expire() were called for each message when it arrives
};

class Queue;

// One message, reserved for this consumer until it is settled or its lease expires. Destroying an unsettled
// Lease gives the message back at once, which counts as a try. One thread at a time may use it.
// The peer extends the lease for as long as this object is unsettled.
//
// The calls that wait return when a quorum has decided. Errors: fenced (the lease had ended, so the message
// may be with another consumer), timeout and no_quorum (the outcome is unknown), closed.
class Lease {
 public:
  // It runs on the delivery thread, and may be empty.
  using Done = std::function<void(const Result<void>&)>;
  static constexpr Duration default_within = std::chrono::seconds{10};

  Lease();
  Lease(Lease&&) noexcept;
  Lease& operator=(Lease&&) noexcept;
  Lease(const Lease&) = delete;
  Lease& operator=(const Lease&) = delete;
  ~Lease();

  // Its topic is the queue's name. A bound event or a dead letter keeps its first topic, ID and number.
  [[nodiscard]] const Event& event() const;
  [[nodiscard]] std::uint32_t tries() const;  // including this one
  // Names the lease at any peer: see Queue::lease.
  [[nodiscard]] std::string id() const;

  Result<void> ack(Duration within = default_within);
  // Does not wait. Many such calls share one operation, so they are much faster.
  void ack(Done done);
  // Acknowledges the message and puts a new one into `next`: both or neither.
  Result<void> ack_and_put(const Queue& next, Bytes payload, const PublishOptions& options = {},
                           Duration within = default_within);
  void ack_and_put(const Queue& next, Bytes payload, const PublishOptions& options, Done done);
  // Gives the message back. It waits again after `delay`, or is dead if this was its last try.
  Result<void> nack(Duration delay = {}, Duration within = default_within);
  void nack(Duration delay, Done done);
  // Gives back a message on which no work has begun. That is no try.
  void release(Done done = {});
  // The lease lasts at least `by` from now.
  Result<void> extend(Duration by, Duration within = default_within);
  void extend(Duration by, Done done);
  // The peer stops extending the lease, so work that hangs loses its message.
  void let_expire();
  // The lease outlives this object and this peer, until it is settled through its ID or expires.
  Result<void> detach(Duration within = default_within);
  void detach(Done done);

 private:
  friend struct QueueAccess;
  std::unique_ptr<struct LeaseState> state_;
};

class Queue {
 public:
  // The receipt says that the message is in the queue. Receipt::number names it. Errors: those of
  // Topic::publish, and queue_full. For a depth limit, it is the receipt that is the error queue_full.
  Result<Publication> put(Bytes payload, const PutOptions& options = {});
  // The same without waiting for room.
  Result<Publication> try_put(Bytes payload, const PutOptions& options = {});

  // Waits for a message. Errors: timeout, no_quorum, closed.
  Result<Lease> get(Duration within);
  void get_async(Duration within, Completion<Lease> done);
  // How many messages wait. It takes none, and sees every put that was acknowledged before the call.
  [[nodiscard]] Result<std::uint64_t> poll(Duration within = std::chrono::seconds{5}) const;
  void poll_async(Duration within, Completion<std::uint64_t> done) const;
  [[nodiscard]] Result<QueueInfo> info(Duration within = std::chrono::seconds{5}) const;
  void info_async(Duration within, Completion<QueueInfo> done) const;
  // Calls the handler for each message, on the delivery thread.
  Result<Subscription> notify(std::function<void(Lease)> handler, std::uint32_t at_once = 1);
  Result<Subscription> notify(std::function<void(Lease)> handler, NotifyOptions options);
  // Replaces NotifyOptions::at_once and NotifyOptions::count of a result of notify(). Here 0 means 0.
  // Errors: bad_config.
  static Result<void> set_limits(const Subscription& consumer, std::uint32_t at_once,
                                 std::optional<std::uint64_t> count);
  // The lease with this Lease::id(), without its event. Destroying it has no effect. Errors: bad_name.
  [[nodiscard]] Result<Lease> lease(std::string_view id) const;

  // Why the handle no longer works: no_such (the queue was removed) or closed.
  [[nodiscard]] std::optional<Error> closed() const;
  [[nodiscard]] const std::string& name() const;
  [[nodiscard]] const QueueOptions& options() const;

 private:
  friend struct QueueAccess;
  std::shared_ptr<class QueueHandle> handle_;
};

}  // namespace boato
