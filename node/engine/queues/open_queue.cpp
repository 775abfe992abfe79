// SPDX-License-Identifier: Apache-2.0
#include "node/engine/queues/open_queue.hpp"

#include "node/engine/queues/binding.hpp"
#include "node/engine/queues/descriptions.hpp"

namespace boato {
namespace {

constexpr Duration info_wait_max = std::chrono::minutes{1};
// A node that has just joined may still be dialling the replicas.
constexpr Duration opening_quorum_grace = std::chrono::seconds{2};

// The first generation of a log is the greatest incarnation of the first replicas.
bool is_later_generation(const TopicRecord& record, std::uint64_t generation) {
  return std::ranges::all_of(record.founder_incarnations,
                             [&](Incarnation founder) { return generation > founder.raw(); }) &&
         (record.contract.durability == Durability::memory ||
          wire::recoveries_in(record.configuration()) > 0);
}

Error unknown_outcome() {
  return {Errc::timeout, "the outcome is unknown, because the queue's replicas have restarted meanwhile"};
}

Result<void> result_of(queue::Verdict verdict) {
  if (verdict == queue::Verdict::done) return {};
  if (verdict == queue::Verdict::unknown) return unknown_outcome();
  return Error{Errc::fenced,
               "the lease has expired or was settled; the message may be with another consumer"};
}

VerdictBook::Exception exception_for(const queue::Outcome& outcome, const QueueHandle& queue) {
  if (outcome.kind == queue::Outcome::Kind::full && queue.options().bytes_max > 0)
    return Error{Errc::queue_full,
                 "the queue " + *queue.name() + " has reached its limit of bytes or messages"};
  if (outcome.kind == queue::Outcome::Kind::full)
    return Error{Errc::queue_full, "the queue " + *queue.name() + " has reached its depth limit of " +
                                       std::to_string(queue.options().depth_max) + " messages"};
  Receipt first;
  first.id = outcome.first;
  first.reached = ReceiptLevel::ordered;
  first.stored_by = queue.topic()->replicas / 2 + 1;
  first.number = outcome.subject;
  first.duplicate = true;
  return first;
}

}  // namespace

Time OpenQueue::run(Time now, queue::Client& client) {
  handle_->accept_pokes();
  pass_answers(client);
  handle_->take_requests(requests_);
  for (QueueRequest& request : requests_) pass_down(now, request, client);
  requests_.clear();
  answer_infos(now, client);
  if (!takers_.empty()) tell_takers(now, client);
  client.set_demand(share_grants(now, client));
  client.set_in_line(handle_->options().single_consumer && !takers_.empty());
  if (handing_over_) client.watch(now);
  Time due = renewer_.run(now, [&](queue::LeaseId lease, const LeaseRenewer::Flag& wanted) {
    const auto done = [wanted](const Result<void>& result) {
      if (!result && result.error().code == Errc::fenced) *wanted = false;
    };
    client.settle(queue::Action::extend, lease, handle_->options().lease, remember(done));
  });
  for (const auto& taker : takers_) due = std::min(due, taker->next_deadline());
  return due;
}

queue::Ticket OpenQueue::remember(Lease::Done done) {
  if (!done) return 0;
  waiting_.emplace_hint(waiting_.end(), ++last_ticket_, std::move(done));
  return last_ticket_;
}

void OpenQueue::pass_down(Time now, QueueRequest& request, queue::Client& client) {
  if (auto* settle = std::get_if<SettleRequest>(&request)) {
    client.settle(settle->action, settle->lease, settle->duration, remember(std::move(settle->done)));
  } else if (auto* step = std::get_if<AckAndPutRequest>(&request)) {
    client.ack_and_put({step->lease, step->target, {step->event}}, remember(std::move(step->done)));
  } else if (auto* taker = std::get_if<std::shared_ptr<Taker>>(&request)) {
    takers_.push_back(std::move(*taker));
  } else if (auto* info = std::get_if<InfoRequest>(&request); !info->linearizable) {
    infos_.emplace_back(now + info_wait_max, std::move(*info));
  } else {
    client.synchronise(remember([this, now, later = std::move(*info)](const Result<void>& result) {
      if (result)
        infos_.emplace_back(now + info_wait_max, later);
      else
        later.done(result.error(), 0);
    }));
  }
}

void OpenQueue::pass_answers(queue::Client& client) {
  queue::Client::Output& output = client.output();
  handle_->set_lacks_room(client.figures().lacks_room);
  for (const auto& [ticket, verdict] : output.answers)
    if (auto waiting = waiting_.extract(ticket)) waiting.mapped()(result_of(verdict));
  VerdictBook& verdicts = *handle_->verdicts();
  for (const SeqRange& range : output.unknown)
    verdicts.add_exception(range.first.raw(), range.last.raw(), unknown_outcome());
  for (const queue::Outcome& outcome : output.refused_puts)
    verdicts.add_exception(outcome.seq.raw(), outcome.seq.raw(), exception_for(outcome, *handle_));
  if (std::exchange(decided_upto_, client.decided_upto()) != client.decided_upto())
    verdicts.decide_upto(decided_upto_.raw());
  output.answers.clear();
  output.unknown.clear();
  output.refused_puts.clear();
}

void OpenQueue::answer_infos(Time now, queue::Client& client) {
  if (infos_.empty()) return;
  client.watch(now);
  std::optional<QueueInfo> info;
  if (client.current()) info = describe_queue(client.context().core.directory().find(client.context().tag));
  if (info) {
    add_figures(*info, client.figures());
    info->coming = client.unsent() + client.output().grants.size();
    for (const auto& taker : takers_) info->coming += taker->unhandled();
  }
  const std::optional<Error> no_quorum = handle_->topic()->receipts->minority();
  std::erase_if(infos_, [&](const auto& entry) {
    const auto& [until, request] = entry;
    const bool served =
        info && (request.linearizable || client.figures().bound || info->options.pattern.empty());
    const bool is_opening = !request.linearizable && now < until - info_wait_max + opening_quorum_grace;
    const bool failed = (no_quorum && !is_opening) || now >= until;
    if (served)
      request.done(*info, client.unsent());
    else if (failed)
      request.done(no_quorum.value_or(Error{Errc::timeout, "no replica serves the queue"}), 0);
    return served || failed;
  });
}

// Takers learn of a loss that happens while they take, and of an earlier one until a message is acknowledged.
// A queue that is bound to one disk topic reads its messages again.
void OpenQueue::note_loss(const queue::Client& client) {
  const std::uint64_t before = std::exchange(generation_, client.generation());
  if (generation_ == before || (before == 0 && client.figures().totals.acked > 0)) return;
  const PeerCore& core = client.context().core;
  const TopicRecord* record = core.directory().find(client.context().tag);
  const QueueOptions& options = handle_->options();
  if (!record || (before == 0 && !is_later_generation(*record, generation_))) return;
  if (options.durability == Durability::memory && !options.pattern.empty() &&
      std::ranges::count(disk_sources(core, options.pattern), options.pattern) > 0)
    return;
  const auto at = [](std::uint64_t us) { return WallTime{Duration{static_cast<Duration::rep>(us)}}; };
  const std::uint64_t now_us = handle_->peer().clock->wall_us();
  news_.loss = generation_;
  news_.lost_between = {at(std::min(record->created_us, now_us)), at(now_us)};
}

void OpenQueue::tell_takers(Time now, const queue::Client& client) {
  if (client.current()) {
    note_loss(client);
    news_.ready = news_.ready || client.figures().bound || handle_->options().pattern.empty();
    news_.missed = client.figures().totals.missed;
  }
  news_.no_quorum = handle_->topic()->receipts->minority();
  for (const auto& taker : takers_) taker->on_news(now, news_);
  news_.loss = 0;
}

Lease OpenQueue::lease_of(const queue::Client::Delivered& delivered) {
  const queue::Grant& grant = delivered.grant;
  const queue::Message& message = grant.message;
  if (!message.topic.empty() && (!last_topic_ || *last_topic_ != message.topic))
    last_topic_ = std::make_shared<const std::string>(message.topic);
  Event event = handle_->peer().home->lend_event(delivered.memory, message.event,
                                                 message.topic.empty() ? handle_->name() : last_topic_,
                                                 message.id, message.number);
  const auto tries = static_cast<std::uint32_t>(std::min<std::uint64_t>(grant.tries, UINT32_MAX));
  return QueueAccess::make(LeaseState{handle_, grant.lease, tries, std::move(event), queue::Action::release});
}

// Grants go to the takers in turn. One that nobody wants any more is released.
std::uint64_t OpenQueue::share_grants(Time now, queue::Client& client) {
  demands_.clear();
  std::uint64_t wanted = 0;
  bool was_asked_for = false;  // A taker that the last run has seen still wants a message.
  std::size_t index = 0;
  std::erase_if(takers_, [&](const auto& taker) {
    std::optional<std::uint64_t> demand = taker->demand();
    if (handle_->options().single_consumer) {
      if (demands_.empty()) handing_over_ = !demand || (handing_over_ && client.figures().leased > 0);
      if (demand && (handing_over_ || !demands_.empty())) demand = 0;
    }
    if (demand) demands_.push_back(*demand);
    wanted += demand.value_or(0);
    if (index++ < known_takers_ && demand > 0U) was_asked_for = true;
    return !demand;
  });
  known_takers_ = takers_.size();
  if (client.demand() > 0 && !was_asked_for) client.on_withdrawn();
  if (takers_.empty()) handing_over_ = false;
  std::vector<queue::Client::Delivered>& grants = client.output().grants;
  if (grants.empty()) return wanted;
  std::vector<std::vector<Lease>> shares(takers_.size());
  for (const queue::Client::Delivered& delivered : grants) {
    if (wanted == 0) {
      client.settle(queue::Action::release, delivered.grant.lease, {}, 0);
      continue;
    }
    do turn_ = (turn_ + 1) % takers_.size();
    while (demands_[turn_] == 0);
    --demands_[turn_];
    --wanted;
    shares[turn_].push_back(lease_of(delivered));
    if (takers_[turn_]->extends())
      QueueAccess::state(shares[turn_].back()).renewed = renewer_.add(now, delivered.grant.lease);
  }
  grants.clear();
  for (std::size_t i = 0; i < takers_.size(); ++i)
    if (!shares[i].empty()) takers_[i]->take(shares[i]);
  return wanted;
}

void OpenQueue::stop_taking(const Error& why) {
  for (const auto& taker : std::exchange(takers_, {})) taker->on_closed(why);
  handle_->poke();
}

void OpenQueue::close(const Error& why) {
  handle_->close(why);
  // The replicas may have applied the requests that were sent.
  if (why.code == Errc::no_such)
    for (const auto& [ticket, done] : std::exchange(waiting_, {}))
      done(Error{Errc::timeout, "the outcome is unknown, because " + why.detail});
  handle_->take_requests(requests_);
  for (QueueRequest& request : std::exchange(requests_, {})) {
    if (auto* settle = std::get_if<SettleRequest>(&request)) remember(std::move(settle->done));
    if (auto* step = std::get_if<AckAndPutRequest>(&request)) remember(std::move(step->done));
    if (auto* info = std::get_if<InfoRequest>(&request)) info->done(why, 0);
    if (auto* taker = std::get_if<std::shared_ptr<Taker>>(&request)) takers_.push_back(*taker);
  }
  stop_taking(why);
  for (const auto& [ticket, done] : std::exchange(waiting_, {})) done(why);
  for (const auto& [until, request] : std::exchange(infos_, {})) request.done(why, 0);
  handle_->verdicts()->close(why);
}

}  // namespace boato
