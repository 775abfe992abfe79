// SPDX-License-Identifier: Apache-2.0
#include "overlay/queue/client.hpp"

#include <set>

namespace boato::queue {
namespace {

constexpr Duration watch_for = std::chrono::seconds{2};
constexpr Duration client_tick = std::chrono::milliseconds{100};
constexpr std::size_t blind_ranges_max = 16;

}  // namespace

void Client::set_demand(std::uint64_t demand) {
  demand = finished_ ? 0 : std::min(demand, credit_max);
  if (std::exchange(demand_, demand) != demand) wake();
}

void Client::on_withdrawn() { releases_until_ = Seq{UINT64_MAX}; }

void Client::set_in_line(bool in_line) {
  in_line = in_line && !finished_;
  if (std::exchange(in_line_, in_line) != in_line) wake();
}

void Client::settle(Action action, LeaseId lease, Duration duration, Ticket ticket) {
  if (next_.leases == leases_per_operation_max) publish_settle();
  std::vector<Settle::Entry>& entries = next_.settle.entries;
  if (!entries.empty() && entries.back().action == action && entries.back().duration == duration &&
      entries.back().first + entries.back().count == lease)
    ++entries.back().count;
  else
    entries.push_back({action, lease, 1, duration});
  ++next_.leases;
  if (ticket != 0) next_.requests.push_back({ticket, entries.size() - 1, lease});
  wake();
}

void Client::ack_and_put(const AckAndPut& step, Ticket ticket) {
  publish(step, {{ticket, 0, step.lease}});
  wake();
}

void Client::synchronise(Ticket ticket) {
  next_.requests.push_back({ticket});
  wake();
}

void Client::watch(Time now) {
  watched_until_ = now + watch_for;
  if (!keeper_.is_fresh(now)) refreshing_ = true;
  wake(refreshing_ || due_.time() == never ? now : now + client_tick);
}

void Client::finish() {
  finished_ = true;
  demand_ = 0;
  in_line_ = false;
  if (credit_ == 0 && !published_in_line_ && last_settle_ <= decided_upto_ && next_.leases == 0 &&
      next_.requests.empty())
    return;
  next_.settle.want = Settle::Want{};
  publish_settle();
}

bool Client::is_finishing() const {
  return !output_.grants.empty() || next_.leases > 0 ||
         (keeper_.established() && (last_settle_ > decided_upto_ || unsent_ > 0));
}

// The keeper's figures are only reliable while no Settle is in flight.
std::optional<Settle::Want> Client::new_want() const {
  if (!current() || last_settle_ > decided_upto_) return std::nullopt;
  const std::uint64_t credit = demand_ - std::min(demand_, unsent_);
  if (credit == credit_ && in_line_ == published_in_line_) return std::nullopt;
  return Settle::Want{granted_, credit, in_line_};
}

void Client::publish_settle() {
  Gathering gathered = std::exchange(next_, {});
  const bool in_line = gathered.settle.want ? gathered.settle.want->in_line : published_in_line_;
  const auto seq = publish(std::move(gathered.settle), std::move(gathered.requests));
  if (!seq) return;
  last_settle_ = *seq;
  releases_until_ = std::min(releases_until_, *seq);
  published_in_line_ = in_line;
}

std::optional<Seq> Client::publish(const Operation& operation, std::vector<Request> requests) {
  const auto seq = context_.publish(operation);
  if (seq)
    in_flight_.push_back({*seq, std::move(requests)});
  else
    for (const Request& request : requests) output_.answers.emplace_back(request.ticket, Verdict::unknown);
  return seq;
}

// The places in a log whose declaration has lost say nothing about the winner's.
void Client::follow_log(Time now) {
  const std::uint64_t id = context_.log_id();
  if (std::exchange(log_id_, id) == id) return;
  if (!ordered_.empty()) conclude({next(decided_upto_), ordered_upto_}, false);
  ordered_.clear();
  outcomes_.clear();
  blind_.clear();
  known_ = {};
  stale_since_ = never;
  keeper_.switch_keeper(now);
}

void Client::on_ordered(Time now, const OrderedNotice& ordered) {
  if (ordered.refused || ordered.last <= ordered_upto_) return;
  follow_log(now);
  OrderedNotice& run = ordered_.emplace_back(ordered);
  run.first = std::max(ordered.first, next(ordered_upto_));
  run.number += run.first.raw() - ordered.first.raw();
  ordered_upto_ = ordered.last;
  watch(now);
  decide();
  wake(now);
}

void Client::on_update(Time now, const PeerId& from, const EventRef& body) {
  const std::optional<Update> update = decode_update(body.bytes());
  if (!update) return;
  wake(now);
  if (!keeper_.accept(now, from, *update)) return;
  refreshing_ = false;
  // The leases and outcomes of an earlier generation are void.
  if (update->place.generation < known_.generation) {
    stale_since_ = std::min(stale_since_, now);
    return;
  }
  for (const Grant& grant : update->grants) {
    last_lease_ = grant.lease;
    if (decided_upto_ < releases_until_)
      settle(Action::release, grant.lease, {}, 0);
    else
      output_.grants.push_back({grant, body});
  }
  for (const Outcome& outcome : update->outcomes)
    if (outcome.seq > decided_upto_) outcomes_.emplace(outcome.seq, outcome);
  if (update->place < known_) {
    stale_since_ = std::min(stale_since_, now);
    return;
  }
  stale_since_ = never;
  if (update->place.generation != known_.generation) {
    blind_.clear();
    known_.number = 0;
  }
  if (update->counter == 1 && update->outcomes_after > known_.number) {
    blind_.emplace_back(known_.number + 1, update->outcomes_after);
    if (blind_.size() > blind_ranges_max) {
      blind_[1].first = blind_[0].first;
      blind_.pop_front();
    }
  }
  known_ = update->place;
  granted_ = update->granted;
  credit_ = update->credit;
  unsent_ = update->unsent;
  figures_ = update->figures;
  decide();
}

// An event is decided when it has its number, and a keeper has reported everything up to that number.
void Client::decide() {
  while (!ordered_.empty() && LogPlace{ordered_.front().generation, ordered_.front().number} <= known_) {
    OrderedNotice& run = ordered_.front();
    const bool same_log = run.generation == known_.generation;
    std::uint64_t count = run.last.raw() - run.first.raw() + 1;
    if (same_log) count = std::min(count, known_.number - run.number + 1);
    const bool blind = std::ranges::any_of(blind_, [&](const auto& range) {
      return range.first < run.number + count && run.number <= range.second;
    });
    // Events before the run never got a number that this peer saw.
    if (run.first > next(decided_upto_)) conclude({next(decided_upto_), Seq{run.first.raw() - 1}}, false);
    conclude({run.first, Seq{run.first.raw() + count - 1}}, same_log && !blind);
    run.first = next(decided_upto_);
    run.number += count;
    if (run.first > run.last) ordered_.pop_front();
  }
}

void Client::conclude(SeqRange events, bool known) {
  decided_upto_ = events.last;
  waiting_since_ = never;
  if (!known) output_.unknown.push_back(events);
  for (; !in_flight_.empty() && in_flight_.front().seq <= events.last; in_flight_.pop_front()) {
    const auto [begin, end] = outcomes_.equal_range(in_flight_.front().seq);
    std::set<std::pair<std::uint64_t, LeaseId>> fenced;
    for (auto at = begin; at != end; ++at) fenced.emplace(at->second.entry, at->second.subject);
    for (const Request& request : in_flight_.front().requests) {
      Verdict verdict = known || request.lease == 0 ? Verdict::done : Verdict::unknown;
      if (known && fenced.contains({request.entry, request.lease})) verdict = Verdict::fenced;
      output_.answers.emplace_back(request.ticket, verdict);
    }
  }
  for (; !outcomes_.empty() && outcomes_.begin()->first <= events.last; outcomes_.erase(outcomes_.begin()))
    if (known && outcomes_.begin()->second.kind != Outcome::Kind::fenced)
      output_.refused_puts.push_back(outcomes_.begin()->second);
}

// The keeper answers, but stays behind. Either it lags, or the log has restarted and is still empty. Another
// keeper helps in the first case, and a new event in the second.
void Client::check_progress(Time now) {
  const bool waits = !in_flight_.empty() || !ordered_.empty() || stale_since_ != never;
  waiting_since_ = waits && keeper_.established() ? std::min(waiting_since_, now) : never;
  if (waiting_since_ == never || !context_.is_overdue(now - waiting_since_, 6)) return;
  waiting_since_ = never;
  keeper_.switch_keeper(now);
  if (!finished_) publish_settle();
}

bool Client::is_busy(Time now) const {
  return now < watched_until_ || !current() || !in_flight_.empty() || !ordered_.empty() || unsent_ > 0 ||
         figures_.lacks_room;
}

void Client::run(Time now) {
  if (now < due_.time()) return;
  const bool idle = !in_line_ && !published_in_line_ && demand_ == 0 && credit_ == 0 && unsent_ == 0 &&
                    in_flight_.empty() && ordered_.empty() && next_.leases == 0 && next_.requests.empty() &&
                    !figures_.lacks_room;
  if (idle && now >= watched_until_) {
    keeper_.rest();
    due_.set(never);
    return;
  }
  const std::size_t answers = output_.answers.size() + output_.unknown.size();
  follow_log(now);
  check_progress(now);
  keeper_.run(now, {log_id_, 0, false, last_lease_, known_}, is_busy(now));
  if (!finished_) next_.settle.want = new_want();
  const bool gathered = next_.leases > 0 || !next_.requests.empty() || next_.settle.want;
  if (gathered && (finished_ || last_settle_ <= decided_upto_)) publish_settle();
  due_.set(keeper_.next_deadline());
  if (is_busy(now) || keeper_.awaits_answer()) wake(now + client_tick);
  if (output_.answers.size() + output_.unknown.size() > answers) wake(now);
}

}  // namespace boato::queue
