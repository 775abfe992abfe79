// SPDX-License-Identifier: Apache-2.0
#include "overlay/queue/timers.hpp"

namespace boato::queue {
namespace {

constexpr Duration lease_precision = std::chrono::milliseconds{20};
constexpr std::size_t timeouts_max = 4096;

}  // namespace

void Timers::add_wave(std::deque<Wave>& waves, Time at, Duration precision, std::uint64_t last) {
  if (!waves.empty() && waves.back().at >= at)
    waves.back().last = last;
  else
    waves.push_back({at + precision, last});
}

void Timers::push(Time at, const Timeout& timeout) {
  heap_.push_back({at, timeout});
  std::push_heap(heap_.begin(), heap_.end());
}

void Timers::add_extension(Time at, LeaseId id) {
  Time& until = extended_until_[id];
  until = std::max(until, at);
  push(until, {Timeout::Kind::lease, id});
}

void Timers::restart(Time now, std::uint64_t wall_us, const State& state) {
  heap_.clear();
  extended_until_.clear();
  once_keys_.clear();
  restart_leases(now, state);
  for (const auto& [number, delay] : state.backlog().delayed())
    push(now + delay.left(wall_us), {Timeout::Kind::delay, number, delay.position});
  for (const auto& [number, ttl] : state.mortal())
    push(now + ttl.left(wall_us), {Timeout::Kind::ttl, number});
  if (state.once_keys().size() > 0) once_keys_.push_back({now + once_for_, state.once_keys().newest()});
}

void Timers::restart_leases(Time now, const State& state) {
  leases_.clear();
  leases_over_upto_ = 0;
  if (state.leases().all().empty()) return;
  leases_.push_back({now + state.settings().lease, state.leases().next_id() - 1});
  for (const auto& [id, lease] : state.leases().all())
    if (lease.extensions > 0) add_extension(now + lease.extended_by, id);
}

void Timers::on_changes(Time now, const State& state, const Changes& changes) {
  if (!changes.grants.empty()) {
    const LeaseId last = changes.grants.back();
    if (epoch_of(last) != epoch_of(leases_.empty() ? leases_over_upto_ : leases_.back().last)) {
      leases_.clear();
      leases_over_upto_ = 0;
    }
    add_wave(leases_, now + state.settings().lease, std::max(lease_precision, state.settings().lease / 1000),
             last);
  }
  for (const auto& [id, by] : changes.extensions) add_extension(now + by, id);
  for (const std::uint64_t number : changes.delayed)
    if (const auto at = state.backlog().delayed().find(number); at != state.backlog().delayed().end())
      push(now + at->second.duration, {Timeout::Kind::delay, number, at->second.position});
  for (const std::uint64_t number : changes.mortal)
    if (const auto at = state.mortal().find(number); at != state.mortal().end())
      push(now + at->second.duration, {Timeout::Kind::ttl, number});
  if (state.once_keys().newest() == state.place().number)
    add_wave(once_keys_, now + once_for_, once_for_ / 100, state.place().number);
  if (heap_.size() > prune_at_) prune(state);
}

bool Timers::matters(const Timeout& timeout, const State& state) {
  if (timeout.kind == Timeout::Kind::lease) return state.leases().find(timeout.subject) != nullptr;
  if (timeout.kind == Timeout::Kind::ttl) return state.mortal().contains(timeout.subject);
  const auto delay = state.backlog().delayed().find(timeout.subject);
  return delay != state.backlog().delayed().end() && delay->second.position == timeout.stamp;
}

void Timers::prune(const State& state) {
  std::erase_if(heap_, [&](const Timer& timer) { return !matters(timer.timeout, state); });
  std::make_heap(heap_.begin(), heap_.end());
  std::erase_if(extended_until_, [&](const auto& lease) { return !state.leases().find(lease.first); });
  prune_at_ = 2 * heap_.size() + 1024;
}

// A lease ends when both its first period and its extensions have run out.
void Timers::expire_lease(Time time, LeaseId id, const State& state, Due& due) {
  const auto extended = extended_until_.find(id);
  if (id > leases_over_upto_ || (extended != extended_until_.end() && extended->second > time)) return;
  if (extended != extended_until_.end()) extended_until_.erase(extended);
  if (const LeaseEntry* lease = state.leases().find(id))
    due.timeouts.push_back({Timeout::Kind::lease, id, lease->extensions});
}

Due Timers::take_due(Time time, const State& state) {
  Due due{state.origin()};
  const auto has_room = [&] { return due.timeouts.size() < timeouts_max; };
  while (!leases_.empty() && leases_.front().at <= time && has_room()) {
    const auto lease = state.leases().all().upper_bound(leases_over_upto_);
    if (lease == state.leases().all().end() || lease->first > leases_.front().last) {
      leases_over_upto_ = leases_.front().last;
      leases_.pop_front();
      continue;
    }
    leases_over_upto_ = lease->first;
    expire_lease(time, lease->first, state, due);
  }
  while (!heap_.empty() && heap_.front().at <= time && has_room()) {
    std::pop_heap(heap_.begin(), heap_.end());
    const Timeout timeout = heap_.back().timeout;
    heap_.pop_back();
    if (timeout.kind == Timeout::Kind::lease)
      expire_lease(time, timeout.subject, state, due);
    else if (matters(timeout, state))
      due.timeouts.push_back(timeout);
  }
  for (; !once_keys_.empty() && once_keys_.front().at <= time; once_keys_.pop_front())
    if (state.once_keys().size() > 0 && state.once_keys().oldest() <= once_keys_.front().last)
      due.timeouts.push_back({Timeout::Kind::once, once_keys_.front().last});
  return due;
}

Time Timers::next_deadline() const {
  return std::min({leases_.empty() ? never : leases_.front().at, heap_.empty() ? never : heap_.front().at,
                   once_keys_.empty() ? never : once_keys_.front().at});
}

}  // namespace boato::queue
