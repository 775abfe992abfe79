// SPDX-License-Identifier: Apache-2.0
#include "node/gateway/amqp/replicated_queue.hpp"

#include <boato/queue_take.hpp>

#include <atomic>

namespace boato::gateway::amqp {
namespace {

// A peer without a session publishes its credit only with its second operation.
Async<bool> await_credit(AsyncPeer& peer, Queue queue) {
  const auto first = co_await peer.poll(queue);
  if (!first) co_return false;
  const auto second = co_await peer.poll(queue);
  co_return second.has_value();
}

class SubscriptionTap final : public Tap, public std::enable_shared_from_this<SubscriptionTap> {
 public:
  SubscriptionTap(AsyncPeer& peer, Queue queue) : peer_{peer}, queue_{std::move(queue)} {}

  void set_limits(const TapLimits& limits) override {
    limits_ = limits;
    const std::uint64_t count = limits.count.value_or(UINT64_MAX);
    const bool is_lower = count < count_;
    if (is_lower || !is_draining_) count_ = count;
    static_cast<void>(Queue::set_limits(subscription, limits.window, count_));
    if (is_lower) drain();
  }
  void set_paused(bool paused) override {
    is_paused_ = paused;
    ++changes_;
    paused ? subscription.pause() : drain();
  }

  Subscription subscription;
  TapOptions options;
  std::function<DeliveryPtr(Lease)> adopt;

 private:
  // A pause or a lower count gives messages back. Later ones that are still on their way would overtake them,
  // so the tap waits for those too, before it resumes or raises the count.
  void drain() {
    is_draining_ = true;
    ++changes_;
    await_drained(UINT64_MAX);
  }

  // If the number of coming messages rises, they are new ones, or for other consumers.
  void await_drained(std::uint64_t coming_before) {
    peer_.loop().spawn(peer_.info(queue_), [weak = weak_from_this(), coming_before,
                                            asked_at = changes_](const Result<QueueInfo>& info) {
      const auto self = weak.lock();
      if (!self || self->changes_ != asked_at) return;
      if (info && info->coming > 0 && info->coming <= coming_before) return self->await_drained(info->coming);
      self->is_draining_ = false;
      self->set_limits(self->limits_);
      if (!self->is_paused_) self->subscription.resume();
    });
  }

  AsyncPeer& peer_;
  Queue queue_;
  TapLimits limits_;
  std::uint64_t count_ = 0;  // The subscription's count, which stays below that of `limits_` while draining.
  std::uint64_t changes_ =
      0;  // An answer from before a change does not count what that change has given back.
  bool is_paused_ = false, is_draining_ = false;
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

// For a queue that keeps no message. Its keepers expire one a moment after the put, and a new consumer would
// get it until then. Messages that still wait after `within` are later ones.
Async<Result<std::uint64_t>> count_after_expiry(AsyncPeer& peer, Queue queue, Duration within) {
  for (const auto until = std::chrono::steady_clock::now() + within;
       std::chrono::steady_clock::now() < until;) {
    const auto waiting = co_await peer.poll(queue);
    if (!waiting || *waiting == 0) co_return waiting;
    co_await peer.loop().sleep(std::chrono::milliseconds{5});
  }
  co_return std::uint64_t{0};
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

Async<Result<TakenMessage>> take_first(Loop& loop, Queue queue, TakeOptions options) {
  co_return co_await loop.call<Result<TakenMessage>>(
      [&](const auto& done) { take_async(queue, std::move(options), done); });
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
  void ack(const Done& done) override {
    take().ack([answer = store_->loop_.here(done), counted = store_->acks_](const Result<void>& acked) {
      answer(acked);
    });
  }
  // A message whose time to live is 0 expires during the delay.
  void requeue(Duration delay, const Done& done) override {
    take().nack(is_immediate() ? 2 * batch_grace : delay, store_->loop_.here(done));
  }
  void release(const Done& done) override { take().release(store_->loop_.here(done)); }

  [[nodiscard]] bool is_immediate() const {
    const QueueArguments& arguments = queue().arguments;
    // A direct dead letter has no time to live, and neither has a message that has outlived a delay.
    if (earlier_tries_ > 0 || death()) return false;
    return arguments.ttl_ms == 0U || arguments.has_no_room_for(size()) || expires_at_once(event_);
  }
  Lease take() {
    Lease lease = std::move(**lease_);
    store_->leases_.erase(*std::exchange(lease_, std::nullopt));
    return lease;
  }

 private:
  const std::shared_ptr<ReplicatedQueue> store_;
  const Event event_;
  const std::uint32_t earlier_tries_;
  std::optional<std::list<Lease>::iterator> lease_;
};

std::shared_ptr<ReplicatedQueue::Leased> ReplicatedQueue::adopt(Lease lease) {
  if (!extensions_) extensions_ = loop_.every(queue_.options().lease / 3, [this] { extend_leases(); });
  return std::make_shared<Leased>(shared_from_this(), std::move(lease));
}

void ReplicatedQueue::extend_leases() {
  for (Lease& lease : leases_) lease.extend(queue_.options().lease, Lease::Done{});
  if (leases_.empty()) extensions_.reset();
}

Result<void> ReplicatedQueue::put(const Message& message, const Done& done) {
  if (!record().arguments.drops_head && record().arguments.has_no_room_for(message.body.size()))
    return Error{Errc::queue_full, named("queue", record().name) + " is full"};
  EventForm event{message};
  PutOptions options{std::move(event.options())};
  options.oversize = true;
  // For boato, a time to live of 0 is none.
  if (const auto ttl = ttl_of(message))
    options.publish.ttl = *ttl > Duration{0}                        ? *ttl
                          : acks_.use_count() > 1 || has_batches_() ? batch_grace
                                                                    : Duration{1};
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
  auto tap = std::make_shared<SubscriptionTap>(peer_, queue_);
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

// A replica that stores a large body can be slow to answer.
void ReplicatedQueue::get(const std::vector<DeliveryPtr>& finished, const Reply<Taken>& reply) {
  TakeOptions options{.expect_empty = was_empty_, .within = std::chrono::seconds{30}};
  for (const DeliveryPtr& delivery : finished) {
    auto* leased = dynamic_cast<Leased*>(delivery.get());
    leased ? options.finished.push_back(leased->take()) : delivery->ack([](const Result<void>&) {});
  }
  loop_.spawn(take_first(loop_, queue_, std::move(options)),
              [weak = weak_from_this(), reply](Result<TakenMessage> got) {
                if (!got) return reply(refusal_for(got.error()));
                const auto self = weak.lock();
                if (self) self->was_empty_ = !got->lease;
                if (got->lease && !self) got->lease->release();
                if (!got->lease || !self) return reply(Taken{});
                got->lease->let_expire();
                const auto first = self->adopt(std::move(*got->lease));
                if (!first->is_immediate()) return reply(Taken{first, got->waiting});
                first->requeue({}, [](const Result<void>&) {});
                self->get({}, reply);
              });
}

void ReplicatedQueue::await_limits(const std::function<void()>& done) {
  loop_.spawn(await_credit(peer_, queue_), [done](bool) { done(); });
}

void ReplicatedQueue::count(const Reply<std::uint64_t>& reply) {
  if (record().arguments.ttl_ms == 0U || record().arguments.max_length == 0U)
    loop_.spawn(count_after_expiry(peer_, queue_, 2 * batch_grace), reply_with_count(reply));
  else
    loop_.spawn(peer_.poll(queue_), reply_with_count(reply));
}

void ReplicatedQueue::purge(const Reply<std::uint64_t>& reply) {
  loop_.spawn(drain(peer_, queue_), reply_with_count(reply));
}

}  // namespace boato::gateway::amqp
