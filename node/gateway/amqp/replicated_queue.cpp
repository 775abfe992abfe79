// SPDX-License-Identifier: Apache-2.0
#include "node/gateway/amqp/replicated_queue.hpp"

#include <atomic>

namespace boato::gateway::amqp {
namespace {

class SubscriptionTap final : public Tap {
 public:
  void set_limits(const TapLimits& limits) override {
    static_cast<void>(Queue::set_limits(subscription, limits.window, limits.count));
  }
  void set_paused(bool paused) override { paused ? subscription.pause() : subscription.resume(); }

  Subscription subscription;
  TapOptions options;
  std::function<DeliveryPtr(Lease)> adopt;
};

bool was_removed(const Queue& queue) {
  const std::optional<Error> why = queue.closed();
  return why && why->code == Errc::no_such;
}

auto reply_with_count(const Reply<std::uint64_t>& reply) {
  return [reply](const Result<std::uint64_t>& count) {
    reply(count ? Outcome<std::uint64_t>{*count} : refusal_for(count.error()));
  };
}

// A replica that stores a large body can be slow to answer. A missing quorum is another error.
Async<Result<std::uint64_t>> count_waiting(AsyncPeer& peer, Queue queue) {
  constexpr int tries_max = 6;
  for (int tries = 1;; ++tries) {
    auto waiting = co_await peer.poll(queue);
    if (waiting || waiting.error().code != Errc::timeout || tries == tries_max) co_return waiting;
  }
}

// Acknowledges as many messages as wait now, unless consumers take them first.
Async<Result<std::uint64_t>> drain(AsyncPeer& peer, Queue queue) {
  struct Progress {
    std::atomic<std::uint64_t> taken{0}, answered{0}, acked{0};
  };
  const auto waiting = co_await peer.poll(queue);
  if (!waiting || *waiting == 0) co_return waiting;
  const auto progress = std::make_shared<Progress>();
  const auto discard = [progress](Lease lease) {
    ++progress->taken;
    lease.ack([progress](const Result<void>& acked) {
      if (acked) ++progress->acked;
      ++progress->answered;
    });
  };
  const auto consumer = queue.notify(discard, {.at_once = 1024, .count = *waiting});
  if (!consumer) co_return consumer.error();
  for (int quiet_polls = 0; progress->answered < *waiting && quiet_polls < 20;) {
    co_await peer.loop().sleep(std::chrono::milliseconds{5});
    const auto left = co_await peer.poll(queue);
    if (!left) co_return left;
    quiet_polls = *left == 0 && progress->answered == progress->taken ? quiet_polls + 1 : 0;
  }
  co_return progress->acked.load();
}

struct FirstMessage {
  std::optional<Lease> lease;
  std::uint64_t waiting = 0;  // behind it
};

Async<Result<FirstMessage>> take_first(AsyncPeer& peer, Queue queue) {
  FirstMessage first;
  for (;;) {
    const auto waiting = co_await count_waiting(peer, queue);
    if (!waiting) co_return waiting.error();
    if (*waiting == 0) break;
    auto lease = co_await peer.get(queue, Duration{0});
    if (lease) {
      first.lease = std::move(*lease);
      first.waiting = *waiting - 1;
      break;
    }
    if (lease.error().code != Errc::timeout) co_return lease.error();
    // The messages may wait for their keys, or for the active consumer.
    if (queue.options().keyed || queue.options().single_consumer) break;
  }
  co_return std::move(first);
}

}  // namespace

class ReplicatedQueue::Leased final : public Delivery {
 public:
  Leased(std::shared_ptr<ReplicatedQueue> store, Lease lease)
      : store_{std::move(store)},
        event_{lease.event()},
        earlier_tries_{lease.tries() - 1},
        lease_{store_->leases_.insert(store_->leases_.end(), std::move(lease))} {}
  ~Leased() override {
    if (lease_) take().release();
  }

  [[nodiscard]] const QueueRecord& queue() const override { return store_->record(); }
  [[nodiscard]] Message message() const override {
    const std::optional<Death> died = queue().name == dead_letters_queue ? std::nullopt : death();
    return died ? dead_letter_of(message_of(event_), *died, {}, std::string{visible(queue().name)})
                : message_of(event_);
  }
  [[nodiscard]] std::optional<Death> death() const override { return death_of(event_); }
  [[nodiscard]] std::size_t size() const override { return event_.payload().size(); }
  [[nodiscard]] std::uint64_t earlier_tries() const override { return earlier_tries_; }
  void ack(const Done& done) override { take().ack(store_->loop_.here(done)); }
  void requeue(Duration delay, const Done& done) override { take().nack(delay, store_->loop_.here(done)); }
  void release(const Done& done) override { take().release(store_->loop_.here(done)); }

 private:
  Lease take() {
    Lease lease = std::move(**lease_);
    store_->leases_.erase(*std::exchange(lease_, std::nullopt));
    return lease;
  }

  const std::shared_ptr<ReplicatedQueue> store_;
  const Event event_;
  const std::uint32_t earlier_tries_;
  std::optional<std::list<Lease>::iterator> lease_;
};

DeliveryPtr ReplicatedQueue::adopt(Lease lease) {
  if (!extensions_) extensions_ = loop_.every(queue_.options().lease / 3, [this] { extend_leases(); });
  return std::make_shared<Leased>(shared_from_this(), std::move(lease));
}

void ReplicatedQueue::extend_leases() {
  for (Lease& lease : leases_) lease.extend(queue_.options().lease, Lease::Done{});
  if (leases_.empty()) extensions_.reset();
}

Result<void> ReplicatedQueue::put(const Message& message, const Done& done) {
  EventForm event{message};
  PutOptions options{std::move(event.options())};
  options.oversize = true;
  // For boato, a time to live of 0 is none.
  if (const auto ttl = ttl_of(message)) options.publish.ttl = std::max(*ttl, Duration{1});
  options.publish.on_receipt = [inbox = loop_.inbox(), queue = queue_, done](const Result<Receipt>& receipt) {
    inbox->post(
        [done, result = receipt || was_removed(queue) ? Result<void>{} : receipt.error()] { done(result); });
  };
  const auto put = queue_.try_put(event.payload(), options);
  if (put) return {};
  if (!was_removed(queue_)) return put.error();
  done({});
  return {};
}

// The peer's threads hold only weak pointers, so the store and the tap are destroyed on the loop thread.
std::shared_ptr<Tap> ReplicatedQueue::tap(const TapOptions& options) {
  auto tap = std::make_shared<SubscriptionTap>();
  tap->options = options;
  tap->adopt = [self = shared_from_this()](Lease lease) { return self->adopt(std::move(lease)); };
  const std::weak_ptr<SubscriptionTap> weak = tap;
  const auto on_lease = [weak, inbox = loop_.inbox()](Lease lease) {
    inbox->post([weak, held = std::make_shared<Lease>(std::move(lease))] {
      const auto live = weak.lock();
      live ? live->options.on_delivery(live->adopt(std::move(*held))) : held->release();
    });
  };
  const auto on_closed = loop_.here([weak] {
    if (const auto live = weak.lock()) live->options.on_deleted();
  });
  const auto on_status = [on_closed](const Status& status) {
    if (status.kind == Status::Kind::closed) on_closed();
  };
  auto subscription = queue_.notify(on_lease, {.count = 1, .on_status = on_status, .extend = false});
  if (subscription) {
    tap->subscription = std::move(*subscription);
    tap->set_limits(options.limits);
  } else {
    on_closed();
  }
  return tap;
}

void ReplicatedQueue::get(const Reply<Taken>& reply) {
  loop_.spawn(take_first(peer_, queue_), [weak = weak_from_this(), reply](Result<FirstMessage> got) {
    if (!got) return reply(refusal_for(got.error()));
    const auto self = weak.lock();
    if (got->lease && !self) got->lease->release();
    reply(Taken{got->lease && self ? self->adopt(std::move(*got->lease)) : nullptr, got->waiting});
  });
}

void ReplicatedQueue::count(const Reply<std::uint64_t>& reply) {
  loop_.spawn(peer_.poll(queue_), reply_with_count(reply));
}

void ReplicatedQueue::purge(const Reply<std::uint64_t>& reply) {
  loop_.spawn(drain(peer_, queue_), reply_with_count(reply));
}

}  // namespace boato::gateway::amqp
