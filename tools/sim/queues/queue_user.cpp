// SPDX-License-Identifier: Apache-2.0
#include "tools/sim/queues/queue_user.hpp"

#include "overlay/wire/attributes.hpp"
#include "tools/sim/queues/draw.hpp"

#include <array>

namespace boato::sim {
namespace {

constexpr std::size_t puts_in_flight_max = 32, draining_capacity = 16;

}  // namespace

Time QueueUser::next_deadline() const {
  return std::min(put_at_, tasks_.empty() ? never : tasks_.begin()->first);
}

void QueueUser::put(Time now, const queue::Client& client, MessageId id, queue::Put options) {
  const queue::Buffer event = event_for(id, client.context().core.self().wall_us(now));
  options.message = {event};
  const bool once = options.once != queue::OnceKey{};
  const bool plain = !once && options.delay == Duration{0} && options.ttl == Duration{0};
  if (const std::optional<Seq> seq = plain ? publish_(event) : client.context().publish(options))
    puts_[*seq] = {id, once || spec_.settings.depth_max > 0};
}

void QueueUser::put_probe(Time now, const queue::Client& client, MessageId id) {
  put(now, client, id, {.message = {}, .once = {id, 1}});
}

// A long delay pins the start of the log, so that the message is moved.
void QueueUser::produce(Time now, const queue::Client& client) {
  using std::chrono::milliseconds;
  if (put_at_ != never && now < put_at_) return;
  put_at_ = now + draw_between(rng_, Duration{1}, 2 * spec_.put_every);
  if (puts_.size() >= puts_in_flight_max || client.figures().lacks_room) return;
  for (auto left = draw_one(rng_, {1, 1, 1, 1, 1, 3}); left > 0; --left) {
    queue::Put options;
    if (rng_.chance(0.1)) options.delay = milliseconds{draw_one(rng_, {200, 1500, 25'000})};
    if (rng_.chance(0.08)) options.ttl = milliseconds{draw_one(rng_, {50, 1000, 10'000})};
    if (rng_.chance(0.15)) options.once = {1 + rng_.below(8), 0};
    put(now, client, oracle_.new_id(), options);
  }
}

void QueueUser::on_ordered(const OrderedNotice& ordered) {
  for (auto at = puts_.lower_bound(ordered.first); at != puts_.end() && at->first <= ordered.last; ++at) {
    SentPut& sent = at->second;
    sent.number = ordered.number + at->first.raw() - ordered.first.raw();
    if (!sent.needs_verdict) oracle_.on_receipt(queue_, sent.id, sent.number);
  }
}

void QueueUser::take_answers(queue::Client& client) {
  const queue::Client::Output& output = client.output();
  for (const auto& [ticket, verdict] : output.answers)
    if (const auto asked = asked_.extract(ticket))
      oracle_.on_verdict(queue_, asked.mapped().lease, asked.mapped().id, asked.mapped().action, verdict);
  for (const SeqRange& range : output.unknown)
    puts_.erase(puts_.lower_bound(range.first), puts_.upper_bound(range.last));
  for (const queue::Outcome& outcome : output.refused_puts)
    if (const auto refused = puts_.extract(outcome.seq)) oracle_.on_refusal(queue_, refused.mapped().id);
  for (; !puts_.empty() && puts_.begin()->first <= client.decided_upto(); puts_.erase(puts_.begin()))
    oracle_.on_receipt(queue_, puts_.begin()->second.id, puts_.begin()->second.number);
}

void QueueUser::plan_work(Time now, queue::LeaseId lease, MessageId id, bool misbehaves) {
  using queue::Action;
  const Duration period = spec_.settings.lease;
  const auto at = [&](Duration after, Action action, Duration duration = {}) {
    const bool passes_on = action == Action::ack && misbehaves && !spec_.next.empty() && rng_.chance(0.15);
    tasks_.emplace(now + after, Task{lease, id, action, duration, passes_on});
  };
  if (!misbehaves) return at({}, Action::ack);
  const Duration soon = draw_between(rng_, {}, std::chrono::milliseconds{100});
  const std::uint64_t fate = rng_.below(100);
  const bool poison = id % 29 == 0 && spec_.settings.tries_max > 0;
  if (poison || fate < 8) return at(soon, Action::nack, rng_.chance(0.3) ? 10 * soon : Duration{});
  if (fate < 12) return at(soon, Action::release);
  if (fate < 15) return;  // it forgets the message
  if (fate < 19) return at(draw_between(rng_, period * 3 / 4, period * 3 / 2), Action::ack);
  if (fate < 29) {  // the extension races with the expiry
    at(draw_between(rng_, period * 2 / 3, period), Action::extend, period);
    return at(period * 4 / 3, Action::ack);
  }
  if (fate < 32) at({}, Action::detach);
  at(soon, Action::ack);
}

void QueueUser::do_task(Time now, queue::Client& client, const Task& task) {
  asked_.emplace(++last_ticket_, task);
  if (!task.passes_on) return client.settle(task.action, task.lease, task.duration, last_ticket_);
  const queue::Buffer result = event_for(oracle_.new_id(), client.context().core.self().wall_us(now));
  client.ack_and_put({task.lease, spec_.next, {result}}, last_ticket_);
}

void QueueUser::run(Time now, queue::Client& client, Role role) {
  take_answers(client);
  const Self& self = client.context().core.self();
  for (const queue::Client::Delivered& delivered : std::exchange(client.output(), {}).grants)
    if (const auto id = oracle_.on_grant(queue_, {self.id, self.incarnation}, delivered.grant))
      plan_work(now, delivered.grant.lease, *id, role.misbehaves);
  while (!tasks_.empty() && tasks_.begin()->first <= now)
    do_task(now, client, tasks_.extract(tasks_.begin()).mapped());
  if (role.produces)
    produce(now, client);
  else
    put_at_ = never;
  const std::size_t capacity = role.misbehaves ? capacity_ : draining_capacity;
  client.set_demand(role.works ? capacity - std::min(capacity, tasks_.size()) : 0);
}

}  // namespace boato::sim
