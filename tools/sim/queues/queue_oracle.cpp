// SPDX-License-Identifier: Apache-2.0
#include "tools/sim/queues/queue_oracle.hpp"

#include "overlay/wire/attributes.hpp"

namespace boato::sim {

QueueOracle::QueueOracle(const QueuePlan& plan, Verdicts& verdicts, std::function<Time()> clock)
    : plan_{plan},
      verdicts_{verdicts},
      clock_{std::move(clock)},
      skewed_{std::ranges::count(plan.scenario.actions, Action::Verb::skew, &Action::verb) > 0} {
  for (std::size_t queue = 0; queue < plan.queues.size(); ++queue)
    books_.push_back({QueueLedger{
        plan.queues[queue].settings, plan.config.once_for,
        [this, queue](const char* rule, const std::string& what) { complain(queue, rule, what); }}});
}

std::size_t QueueOracle::index_of(std::string_view name) const {
  const auto at = std::ranges::find(plan_.queues, name, &QueueSpec::name);
  BOATO_CHECK(at != plan_.queues.end());
  return static_cast<std::size_t>(at - plan_.queues.begin());
}

void QueueOracle::complain(std::size_t queue, const char* rule, const std::string& what) {
  verdicts_.add(clock_(), rule, plan_.queues[queue].name + (excused(queue) ? " (excused): " : ": ") + what);
}

void QueueOracle::complain_unless_excused(std::size_t queue, const char* rule, const std::string& what) {
  if (!excused(queue)) complain(queue, rule, what);
}

void QueueOracle::on_applied(std::size_t queue, std::uint64_t wall_us, const queue::State& state,
                             const queue::LogEvent& event, const queue::Changes& changes) {
  Book& book = books_[queue];
  const queue::Buffer snapshot = state.snapshot();
  const std::uint64_t digest = std::hash<std::string_view>{}(text(snapshot));
  const auto [known, fresh] = book.digests.try_emplace({state.origin(), event.place}, digest);
  if (known->second != digest)
    complain(queue, "snapshot", "two keepers differ after event " + std::to_string(event.place.number));
  if (!fresh) return;
  book.progress_at = clock_();
  // Keepers restore only a few of the states.
  if (event.place.number % 8 == 0) {
    const std::optional<queue::State> restored = queue::State::restore(state.settings(), snapshot);
    if (!restored || restored->entries() != state.entries() || restored->snapshot() != snapshot)
      complain(queue, "snapshot",
               "the state after event " + std::to_string(event.place.number) + " is not restored whole");
  }
  const queue::Operation operation = queue::decode(event.bytes);
  count_event(operation, changes);
  if (book.excused) return;
  const queue::LogPlace before = book.ledger.place();
  if (before.number + 1 != event.place.number ||
      (before.number > 0 && before.generation != event.place.generation)) {
    complain(queue, "log", "event " + std::to_string(event.place.number) + " does not continue the log");
    return excuse(queue);
  }
  const std::optional<std::uint64_t> wall = skewed_ ? std::nullopt : std::optional{wall_us};
  for (const QueueLedger::Forward& forward :
       book.ledger.add({clock_(), wall, state, event, operation, changes}))
    owed_.emplace(std::pair{index_of(forward.target), forward.id}, Owed{queue, forward.position});
  if (const auto* put = std::get_if<queue::Put>(&operation); put && state.messages().find(event.place.number))
    check_arrival(queue, *put, event.place.number);
  check_forwards_kept(queue, event);
}

void QueueOracle::count_event(const queue::Operation& operation, const queue::Changes& changes) {
  if (const auto* part = std::get_if<queue::Checkpoint>(&operation); part && part->part + 1 == part->parts)
    count("checkpoints");
  if (std::holds_alternative<queue::Move>(operation)) count("moves");
  if (std::holds_alternative<queue::Gone>(operation)) count("gone");
  if (std::holds_alternative<queue::Due>(operation)) count("timeouts");
  counts_["dead"] += changes.dead.size();
}

void QueueOracle::check_arrival(std::size_t queue, const queue::Put& put, std::uint64_t number) {
  const MessageId id = identify(put.message).value_or(0);
  const std::string name = "message " + std::to_string(number);
  const bool fed_here = id >= fed_id(queue, 0) && id < fed_id(queue + 1, 0);
  if (put.origin.id != 0 && !fed_here) {
    const auto owed = owed_.find({queue, id});
    if (owed == owed_.end()) {
      if (std::ranges::none_of(books_, &Book::excused)) complain(queue, "forward", name + " was never owed");
      return;
    }
    owed->second.arrived = true;
    count("forwards");
    if (excused(owed->second.source)) return;
  }
  if (fed_here) count("fed");
  if (fed_here && !is_wanted(id))
    complain(queue, "forward", name + " does not satisfy the binding's predicate");
  if (books_[queue].ledger.number_of(id) != number) complain(queue, "forward", name + " has arrived before");
}

void QueueOracle::check_forwards_kept(std::size_t queue, const queue::LogEvent& event) {
  wire::EventExt ext;
  if (!wire::decode_ext(queue::Message{event.bytes}.view().ext, ext) || ext.keep_from == 0) return;
  for (const auto& [key, owed] : owed_)
    if (owed.source == queue && !owed.arrived && !excused(key.first) && owed.position < ext.keep_from)
      return complain(
          queue, "trimmed",
          "a checkpoint releases event " + std::to_string(owed.position) + ", which is not forwarded");
}

void QueueOracle::on_warning(std::size_t queue, std::string_view event) {
  if (event != "queue.salvaged" && event != "queue.lost") return;
  count(event == "queue.lost" ? "losses" : "salvages");
  complain_unless_excused(queue, "log", "a keeper warns of " + std::string{event});
}

void QueueOracle::on_receipt(std::size_t queue, MessageId id, std::uint64_t number) {
  if (books_[queue].receipts.emplace(id, number).second) count("receipts");
}

void QueueOracle::on_refusal(std::size_t queue, MessageId id) {
  books_[queue].refused.insert(id);
  count("refusals");
}

void QueueOracle::on_grant(std::size_t queue, const StreamKey& client, queue::LeaseId lease_id,
                           std::optional<MessageId> id) {
  Book& book = books_[queue];
  const std::string name = "lease " + std::to_string(lease_id);
  count("grants");
  if (!id) complain(queue, "payload", "the message of " + name + " was changed");
  if (!book.grants.emplace(client, lease_id).second)
    complain_unless_excused(queue, "grant", "a client got " + name + " twice");
  const QueueLedger::Lease* lease = book.ledger.lease(lease_id);
  if (!lease || lease->holder != client || lease->id != id)
    complain_unless_excused(queue, "grant", "a client got " + name + ", which the log does not give it");
}

void QueueOracle::on_verdict(std::size_t queue, queue::LeaseId lease_id, MessageId id, queue::Action action,
                             queue::Verdict verdict) {
  if (verdict == queue::Verdict::unknown) return count("unknown");
  const bool done = verdict == queue::Verdict::done;
  if (!done) count("fenced");
  if (done && action == queue::Action::ack) {
    count("acks");
    books_[queue].acknowledged.insert(id);
  }
  const QueueLedger::Lease* lease = books_[queue].ledger.lease(lease_id);
  if (!lease) return;
  bool took_effect = lease->settled_by == action;
  if (action == queue::Action::extend) took_effect = lease->extended;
  if (action == queue::Action::detach) took_effect = lease->detached;
  if (done != took_effect || (!done && lease->live))
    complain_unless_excused(queue, "answer",
                            "a settlement of message " + std::to_string(lease->number) +
                                " was wrongly called " + (done ? "done" : "fenced"));
}

bool QueueOracle::went_through(std::size_t queue, MessageId id) const {
  return books_[queue].receipts.contains(id) && books_[queue].acknowledged.contains(id);
}

void QueueOracle::judge_end() {
  for (std::size_t queue = 0; queue < books_.size(); ++queue) {
    const Book& book = books_[queue];
    count(book.excused ? "excused_queues" : "strict_queues");
    if (book.excused) continue;
    for (const auto& [id, number] : book.receipts)
      if (const std::uint64_t is = book.ledger.number_of(id); is == 0 || (number != 0 && is != number))
        complain(queue, "answer", "the receipt for ID " + std::to_string(id) + " names no message");
    for (const MessageId id : book.refused)
      if (book.ledger.number_of(id) != 0)
        complain(queue, "answer", "the refused ID " + std::to_string(id) + " is in the queue");
    if (book.ledger.unsettled() > 0)
      complain(queue, "drain", std::to_string(book.ledger.unsettled()) + " messages are unsettled");
  }
  for (const auto& [key, owed] : owed_)
    if (!owed.arrived && !excused(key.first))
      complain_unless_excused(owed.source, "forward",
                              "event " + std::to_string(owed.position) + " never arrived");
}

}  // namespace boato::sim
