// SPDX-License-Identifier: Apache-2.0
#include "tools/sim/queues/queue_user.hpp"

#include "node/engine/api/queue.hpp"
#include "node/engine/api/queue_events.hpp"
#include "node/engine/api/queue_opening.hpp"
#include "tools/sim/process/draw.hpp"

namespace boato::sim {
namespace {

constexpr std::size_t puts_in_flight_max = 32;
constexpr std::uint32_t draining_capacity = 16;
constexpr Duration user_tick = std::chrono::milliseconds{250};

}  // namespace

bool QueueUser::produces() const { return is_producer_ && stage_.has_faults(); }

bool QueueUser::works() const {
  return stage_.has_faults() ? is_worker_ && stage_.world.now() >= Time{spec_.workers_from}
                             : !stage_.is_resting;
}

Async<> QueueUser::run() {
  const std::optional<QueueOptions> as_it_is;
  for (;;) {
    if (produces() || works() || probe_ != 0) {
      const auto queue = co_await queue_by_name_call(peer_, spec_.name, as_it_is, queue_call_within);
      if (queue && !spec_.next.empty()) {
        const auto next = co_await queue_by_name_call(peer_, spec_.next, as_it_is, queue_call_within);
        if (next) next_ = *next;
      }
      if (queue) co_await use(*queue);
    }
    co_await sleep(user_tick);
  }
}

Async<> QueueUser::use(Queue queue) {
  auto worker = queue.notify([this, queue](Lease lease) { on_lease(queue, std::move(lease)); },
                             NotifyOptions{.extend = is_renewed_});
  std::optional<std::uint32_t> capacity;
  for (Time put_at{}; worker && !queue.closed();) {
    const std::uint32_t wanted = !works() ? 0 : stage_.has_faults() ? capacity_ : draining_capacity;
    if (std::exchange(capacity, wanted) != wanted)
      BOATO_CHECK(Queue::set_limits(*worker, wanted, std::nullopt));
    if (probe_ != 0) {
      const MessageId id = std::exchange(probe_, 0);
      put(queue, id, {.once = "probe " + std::to_string(id)});
    }
    const Time now = peer_.engine->now();
    if (produces() && now >= put_at) {
      put_at = now + draw_between(rng_, Duration{1}, 2 * spec_.put_every);
      produce(queue);
    }
    const Duration tick = stage_.is_resting ? 20 * user_tick : user_tick;
    co_await sleep(produces() ? std::min(tick, put_at - now) : tick);
  }
}

// A long delay pins the start of the log, so that the message is moved.
void QueueUser::produce(const Queue& queue) {
  using std::chrono::milliseconds;
  if (puts_in_flight_ >= puts_in_flight_max) return;
  for (auto left = draw_one(rng_, {1, 1, 1, 1, 1, 3}); left > 0; --left) {
    PutOptions options;
    if (rng_.chance(0.1)) options.delay = milliseconds{draw_one(rng_, {200, 1500, 25'000})};
    if (rng_.chance(0.08)) options.publish.ttl = milliseconds{draw_one(rng_, {50, 1000, 10'000})};
    if (rng_.chance(0.15)) options.once = std::to_string(1 + rng_.below(8));
    put(queue, stage_.oracle.new_id(), options);
  }
}

// The receipt of a repeated `once` names the first message.
void QueueUser::put(const Queue& queue, MessageId id, PutOptions options) {
  const TestMessage message{id};
  const auto event = std::make_shared<EventId>();
  options.publish.key = message.key;
  options.publish.on_minority = OnMinority::wait;
  options.publish.on_receipt = [this, id, event](const Result<Receipt>& receipt) {
    --puts_in_flight_;
    if (receipt && receipt->id == *event)
      stage_.oracle.on_receipt(queue_, id, receipt->number);
    else if (receipt || receipt.error().code == Errc::queue_full)
      stage_.oracle.on_refusal(queue_, id);
  };
  const auto sent = put_message(QueueAccess::handle(queue), message.payload, options);
  if (!sent) return stage_.oracle.on_refusal(queue_, id);
  *event = sent->id();
  ++puts_in_flight_;
}

void QueueUser::on_lease(const Queue& queue, Lease lease) {
  const Event& event = lease.event();
  const std::optional<MessageId> id = identify(event.key(), event.payload());
  stage_.oracle.on_grant(queue_, {peer_.id, peer_.incarnation}, *lease_from_text(lease.id()), id);
  if (!id) return;
  if (!stage_.has_faults()) return lease.ack(report(lease, *id, queue::Action::ack));
  peer_.engine->calls().start(misbehave(queue, std::move(lease), *id));
}

Async<> QueueUser::misbehave(Queue queue, Lease lease, MessageId id) {
  using queue::Action;
  const Duration period = spec_.settings.lease;
  const Duration soon = draw_between(rng_, {}, std::chrono::milliseconds{100});
  const bool is_poison = id % 29 == 0 && spec_.settings.tries_max > 0;
  const std::uint64_t fate = is_poison ? 0 : rng_.below(100);
  if (fate < 12) {
    co_await sleep(soon);
    if (fate >= 8) co_return lease.release(report(lease, id, Action::release));
    co_return lease.nack(rng_.chance(0.3) ? 10 * soon : Duration{}, report(lease, id, Action::nack));
  }
  if (fate < 15) {  // It forgets the message. The end of the Lease then gives back what has expired.
    lease.let_expire();
    co_await sleep(3 * period);
    co_return;
  }
  if (fate < 19) {
    co_await sleep(draw_between(rng_, period * 3 / 4, period * 3 / 2));
  } else if (fate < 29) {  // The extension races with the expiry.
    const Duration early = draw_between(rng_, period * 2 / 3, period);
    co_await sleep(early);
    if (!is_renewed_) lease.extend(period, report(lease, id, Action::extend));
    co_await sleep(period * 4 / 3 - early);
  } else {
    if (fate < 32) {
      lease.detach(report(lease, id, Action::detach));
      lease = std::move(*queue.lease(lease.id()));
    }
    co_await sleep(soon);
  }
  acknowledge(lease, id);
}

void QueueUser::acknowledge(Lease& lease, MessageId id) {
  Lease::Done done = report(lease, id, queue::Action::ack);
  if (!next_ || !rng_.chance(0.15)) return lease.ack(std::move(done));
  const TestMessage result{stage_.oracle.new_id()};
  lease.ack_and_put(*next_, result.payload, {.key = result.key}, std::move(done));
}

Lease::Done QueueUser::report(const Lease& lease, MessageId id, queue::Action action) {
  return [this, lease_id = *lease_from_text(lease.id()), id, action](const Result<void>& result) {
    const queue::Verdict verdict = result                                ? queue::Verdict::done
                                   : result.error().code == Errc::fenced ? queue::Verdict::fenced
                                                                         : queue::Verdict::unknown;
    stage_.oracle.on_verdict(queue_, lease_id, id, action, verdict);
  };
}

}  // namespace boato::sim
