// SPDX-License-Identifier: Apache-2.0
#include "overlay/sequencer/log_receiver.hpp"

#include "overlay/sequencer/mutants.hpp"

#include <algorithm>
#include <map>

namespace boato::sequencer {

void LogReceiver::on_entries(Time now, const LinkInfo& from, Slot slot, const wire::Order& message,
                             Effects& fx) {
  const auto fits_log = [&](const Entry& entry) { return entry.epoch <= message.log; };
  if (!is_plausible(message.log) || message.after > counter_max || !reader_.read(message.entries) ||
      !std::ranges::all_of(reader_.entries(), fits_log))
    return context_.refuse_malformed(from, fx);
  if (message.log > epoch_.promised()) epoch_.promise(message.log);
  status_.on_status(now, slot, message.state);
  // The leader of an older epoch must learn that it has been replaced.
  if (message.log < epoch_.promised()) progress_.on_status_requested(slot);

  // A1: entries must come from a log that is at least as recent as this one. An older log may diverge from
  // what a quorum has committed since.
  if (message.log < log_.epoch() && !BOATO_MUTANT(mutant::entries_of_older_log_accepted)) return;
  // Nobody else extends the log of a candidate or a leader.
  if (epoch_.role() == VoterRole::candidate) return;
  if (epoch_.is_leader() && message.after + reader_.entries().size() > log_.tail()) return;
  append(now, from, message, fx);
}

void LogReceiver::append(Time now, const LinkInfo& from, const wire::Order& message, Effects& fx) {
  const std::uint64_t former_tail = log_.tail();
  const std::uint64_t last = message.after + reader_.entries().size();
  const OrderLog::Taken result = log_.take(message.after, message.chain, reader_.entries());
  changer_.apply();
  switch (result) {
    case OrderLog::Taken::all:
      if (log_.tail() != former_tail) timer_.on_progress();
      fetcher_.on_match({message.log, last});
      return committer_.commit_to(std::min(message.state.commit, last));
    case OrderLog::Taken::gap: return request_more(now, from, fx);
    case OrderLog::Taken::other:
      // Two logs of one epoch share their prefix, so a mismatch between them is a fork.
      if (message.log == log_.epoch() && !BOATO_MUTANT(mutant::entries_of_older_log_accepted)) break;
      // The log of the latest epoch contains every committed entry.
      if (message.after <= log_.committed() && message.log >= epoch_.promised()) break;
      fetcher_.on_mismatch();
      return request_more(now, from, fx);
    case OrderLog::Taken::decided:
      // Late entries of an older epoch may contradict committed ones without a fork. They pass rule A1 if
      // this voter has only the beginning of the later log, whose entries are older still.
      if (message.log < epoch_.promised() && !BOATO_MUTANT(mutant::late_entries_count_as_fork)) return;
      break;
    case OrderLog::Taken::broken: return context_.refuse_malformed(from, fx);
    case OrderLog::Taken::fork: break;
  }
  note_fork(message.log);
}

void LogReceiver::note_fork(const OrderEpoch& other) {
  is_forked_ = true;
  has_lost_fork_ = other > log_.epoch();
}

// A snapshot beyond the commit position has no chain to compare, but it must have every committed event.
bool LogReceiver::contradicts(const LogState& snapshot) const {
  if (!context_.config.disk || snapshot.lsn <= log_.committed() || snapshot.epoch <= log_.epoch() ||
      snapshot.seats.generation != committer_.generation())
    return false;
  const std::map<StreamKey, Seq> theirs{snapshot.streams.begin(), snapshot.streams.end()};
  return std::ranges::any_of(log_.state(log_.committed()).streams, [&](const auto& own) {
    const auto at = theirs.lower_bound(own.first);
    if (at != theirs.end() && at->first == own.first) return at->second < own.second;
    // A log forgets retired streams, and the oldest streams of a publisher that has later ones.
    return own.first.incarnation > snapshot.horizon &&
           (at == theirs.end() || at->first.publisher != own.first.publisher);
  });
}

void LogReceiver::on_snapshot(Time now, const LinkInfo& from, Slot slot, const wire::OrderSnapshot& message,
                              Effects& fx) {
  const auto snapshot = read_state(message.snapshot);
  if (!snapshot || !is_plausible(snapshot->epoch) || snapshot->epoch > message.state.epoch ||
      snapshot->lsn > counter_max || snapshot->number > counter_max)
    return context_.refuse_malformed(from, fx);
  if (snapshot->epoch > epoch_.promised()) epoch_.promise(snapshot->epoch);
  status_.on_status(now, slot, message.state);
  if (contradicts(*snapshot)) return note_fork(snapshot->epoch);
  if (epoch_.is_leader() || epoch_.role() == VoterRole::candidate || !install(*snapshot)) return;
  skipped_ = snapshot->streams;
  timer_.on_progress();
  changer_.apply();
  request_more(now, from, fx);
}

// Returns whether the snapshot has moved the log forward.
bool LogReceiver::install(const LogState& snapshot) {
  const auto matches_log = [&] { return log_.chain_at(snapshot.lsn) == snapshot.chain; };
  // In memory, a voter that has the entries skips the payload that the others have evicted. On disk, it waits
  // for the payload or for the notice that it has expired.
  if (!context_.config.disk && snapshot.lsn > log_.whole() && snapshot.lsn <= log_.tail() && matches_log()) {
    committer_.commit_to(snapshot.lsn);
    log_.give_up(snapshot.lsn);
    return true;
  }
  if (log_.install(snapshot)) {
    committer_.on_snapshot(snapshot);
    journal_.require_snapshot();
    return true;
  }
  const bool is_same_log = snapshot.lsn > log_.committed() || (snapshot.lsn >= log_.base() && matches_log());
  if (!slots_.is_voter() && !is_same_log && snapshot.seats.generation != committer_.generation())
    is_superseded_ = true;
  return false;
}

// The sender's slot is looked up again, because its entries may have changed the configuration.
void LogReceiver::request_more(Time now, const LinkInfo& from, Effects& fx) {
  fetcher_.request(now, slots_.find(from.peer).value_or(no_slot), fx);
}

void LogReceiver::skip_missing_payload() {
  skipped_ = log_.state(log_.committed()).streams;
  log_.give_up(log_.committed());
}

}  // namespace boato::sequencer
