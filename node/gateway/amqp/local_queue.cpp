// SPDX-License-Identifier: Apache-2.0
#include "node/gateway/amqp/local_queue.hpp"

namespace boato::gateway::amqp {
namespace {

std::size_t footprint(const Message& message) {
  constexpr std::size_t overhead = 256;
  return message.size() + overhead;
}

}  // namespace

class LocalQueue::Outlet final : public Tap {
 public:
  Outlet(std::shared_ptr<LocalQueue> store, TapOptions given)
      : options{std::move(given)}, store_{std::move(store)} {}
  ~Outlet() override { store_->schedule(); }

  void set_limits(const TapLimits& limits) override {
    limits_ = limits;
    store_->schedule();
  }
  void set_paused(bool paused) override {
    paused_ = paused;
    store_->schedule();
  }
  [[nodiscard]] bool has_room() const {
    return !paused_ && unsettled < limits_.window && delivered < limits_.count.value_or(UINT64_MAX);
  }

  [[nodiscard]] std::uint64_t credit() const {
    return paused_ ? 0 : limits_.window - std::min<std::uint64_t>(limits_.window, unsettled);
  }

  const TapOptions options;
  std::uint64_t unsettled = 0, delivered = 0;

 private:
  const std::shared_ptr<LocalQueue> store_;
  TapLimits limits_ = options.limits;
  bool paused_ = false;
};

// It takes the first waiting message.
class LocalQueue::Held final : public Delivery {
 public:
  Held(std::shared_ptr<LocalQueue> store, std::weak_ptr<Outlet> outlet)
      : store_{std::move(store)},
        outlet_{std::move(outlet)},
        entry_{store_->take_first()},
        size_{entry_.mapped().message.size()},
        earlier_tries_{entry_.mapped().tries} {}
  ~Held() override {
    if (entry_) store_->give_back(take());
  }

  [[nodiscard]] const QueueRecord& queue() const override { return store_->record(); }
  [[nodiscard]] Message message() const override { return entry_.mapped().message; }
  [[nodiscard]] std::size_t size() const override { return size_; }
  [[nodiscard]] std::uint64_t earlier_tries() const override { return earlier_tries_; }
  void ack(const Done& done) override {
    store_->forget(take().mapped());
    done({});
  }
  void requeue(Duration, const Done& done) override {
    ++entry_.mapped().tries;
    release(done);
  }
  void release(const Done& done) override {
    store_->give_back(take());
    done({});
  }

 private:
  Entries::node_type take() {
    if (const auto outlet = outlet_.lock()) --outlet->unsettled;
    store_->schedule();
    return std::exchange(entry_, {});
  }

  const std::shared_ptr<LocalQueue> store_;
  const std::weak_ptr<Outlet> outlet_;
  Entries::node_type entry_;
  const std::size_t size_;
  const std::uint64_t earlier_tries_;
};

Result<void> LocalQueue::put(const Message& message, const Done& done) {
  const std::size_t size = footprint(message);
  const QueueArguments& arguments = record().arguments;
  const bool at_limit = arguments.max_length == 0U ||
                        (arguments.max_length && waiting_.size() >= *arguments.max_length + credit()) ||
                        waiting_bytes_ + message.body.size() > arguments.max_bytes.value_or(UINT64_MAX);
  if ((at_limit && !arguments.drops_head) || bytes_ >= host_.bytes_max / 4 || *host_.bytes >= host_.bytes_max)
    return Error{Errc::queue_full, named("queue", record().name) + " is full"};
  bytes_ += size;
  *host_.bytes += size;
  Entry entry{message};
  if (const auto ttl = ttl_of(message)) {
    entry.is_immediate = *ttl == Duration{0};
    entry.expires =
        std::chrono::steady_clock::now() +
        (entry.is_immediate ? batch_grace : std::max<Duration>(*ttl, std::chrono::milliseconds{5}));
  }
  if (entry.is_immediate && credit() <= waiting_.size()) {
    bury(std::move(entry), "expired");
  } else {
    const std::uint64_t priority =
        arguments.max_priority ? std::min<std::uint64_t>(priority_of(message), *arguments.max_priority) : 0;
    waiting_.emplace_hint(waiting_.end(), (UINT8_MAX - priority) << 56 | ++arrivals_, std::move(entry));
    waiting_bytes_ += message.body.size();
    schedule();
  }
  done({});
  return {};
}

std::uint64_t LocalQueue::credit() const {
  std::uint64_t sum = 0;
  for (const auto& weak : outlets_)
    if (const auto outlet = weak.lock()) sum += outlet->credit();
  return sum;
}

void LocalQueue::forget(const Entry& entry) {
  bytes_ -= footprint(entry.message);
  *host_.bytes -= footprint(entry.message);
}

void LocalQueue::bury(Entry entry, std::string_view reason) {
  forget(entry);
  host_.on_dead(record(), std::move(entry.message), reason);
}

void LocalQueue::give_back(Entries::node_type entry) {
  if (closed_) return forget(entry.mapped());
  if (entry.mapped().is_immediate && entry.mapped().tries > 0)
    return bury(std::move(entry.mapped()), "expired");
  if (entry.mapped().tries > record().arguments.delivery_limit.value_or(UINT64_MAX))
    return bury(std::move(entry.mapped()), "delivery_limit");
  waiting_bytes_ += entry.mapped().message.body.size();
  waiting_.insert(std::move(entry));
}

LocalQueue::Entries::node_type LocalQueue::take_first() {
  waiting_bytes_ -= waiting_.begin()->second.message.body.size();
  return waiting_.extract(waiting_.begin());
}

// A limit of 0 acts as a time to live.
void LocalQueue::drop_excess() {
  const QueueArguments& arguments = record().arguments;
  const auto exceeds = [](std::uint64_t size, std::optional<std::uint64_t> limit) {
    return limit > 0U && size > limit;
  };
  while (arguments.drops_head &&
         (exceeds(waiting_.size(), arguments.max_length) || exceeds(waiting_bytes_, arguments.max_bytes)))
    bury(std::move(take_first().mapped()), "maxlen");
}

// Only the first message expires, as in RabbitMQ.
void LocalQueue::expire() {
  const TimePoint now = std::chrono::steady_clock::now();
  while (!waiting_.empty() && waiting_.begin()->second.expires <= now)
    bury(std::move(take_first().mapped()), "expired");
}

void LocalQueue::schedule() {
  if (std::exchange(scheduled_, true)) return;
  host_.loop.defer([weak = weak_from_this()] {
    if (const auto self = weak.lock()) self->dispatch();
  });
}

void LocalQueue::dispatch() {
  scheduled_ = false;
  std::erase_if(outlets_, [](const auto& outlet) { return outlet.expired(); });
  if (closed_)
    for (const auto& weak : std::exchange(outlets_, {}))
      if (const auto outlet = weak.lock()) outlet->options.on_deleted();
  expire();
  for (std::size_t refused = 0; !waiting_.empty() && refused < outlets_.size();) {
    const auto outlet = outlets_.front().lock();
    if (!record().arguments.single_consumer) {
      outlets_.pop_front();
      outlets_.emplace_back(outlet);
    }
    const bool ready = outlet && outlet->has_room();
    refused = ready ? 0 : refused + 1;
    if (!ready) continue;
    ++outlet->unsettled;
    ++outlet->delivered;
    outlet->options.on_delivery(std::make_shared<Held>(shared_from_this(), outlet));
    expire();
  }
  drop_excess();
  expiry_.reset();
  if (waiting_.empty() || waiting_.begin()->second.expires == TimePoint::max()) return;
  const auto left = std::chrono::ceil<std::chrono::milliseconds>(waiting_.begin()->second.expires -
                                                                 std::chrono::steady_clock::now());
  expiry_ = host_.loop.after(std::max<Duration>(left, Duration{0}), [this] { schedule(); });
}

std::shared_ptr<Tap> LocalQueue::tap(const TapOptions& options) {
  auto outlet = std::make_shared<Outlet>(shared_from_this(), options);
  outlets_.emplace_back(outlet);
  schedule();
  return outlet;
}

void LocalQueue::get(const std::vector<DeliveryPtr>& finished, const Reply<Taken>& reply) {
  for (const DeliveryPtr& delivery : finished) delivery->ack([](const Result<void>&) {});
  expire();
  drop_excess();
  schedule();
  if (waiting_.empty() || waiting_.begin()->second.is_immediate) return reply(Taken{});
  reply(Taken{std::make_shared<Held>(shared_from_this(), std::weak_ptr<Outlet>{}), waiting_.size()});
}

void LocalQueue::count(const Reply<std::uint64_t>& reply) {
  expire();
  reply(std::min<std::uint64_t>(waiting_.size(), record().arguments.max_length.value_or(UINT64_MAX)));
}

void LocalQueue::purge(const Reply<std::uint64_t>& reply) {
  const Entries purged = std::exchange(waiting_, {});
  waiting_bytes_ = 0;
  for (const auto& [place, entry] : purged) forget(entry);
  reply(std::uint64_t{purged.size()});
}

void LocalQueue::close() {
  closed_ = true;
  purge([](const auto&) {});
  schedule();
}

}  // namespace boato::gateway::amqp
