// SPDX-License-Identifier: Apache-2.0
#include "overlay/sequencer/leadership_token.hpp"

#include "overlay/sequencer/mutants.hpp"

#include <algorithm>
#include <utility>

namespace boato::sequencer {

void LeadershipToken::acquire(Time now, std::uint64_t number) {
  epoch_.become_leader(number);
  monitor_.on_token_in_use();
  sender_.announce_token();
  load_ = {now, 0, {}};
}

// An event that expects a number, or whose group is incomplete, waits for its sync with all later ones.
void LeadershipToken::offer(const StreamKey& stream, SeqRange events,
                            std::span<const wire::Condition> conditions) {
  if (!epoch_.is_leader()) return;
  timer_.request_flush();
  const std::uint64_t end = events.last.raw() + 1, run_max = context_.config.run_events;
  for (std::uint64_t at = events.first.raw(); at < end;) {
    while (!conditions.empty() && conditions.front().seq.raw() < at) conditions = conditions.subspan(1);
    const std::uint64_t plain_end = conditions.empty() ? end : std::min(end, conditions.front().seq.raw());
    Entry run{EntryKind::run,
              epoch_.promised(),
              stream,
              Seq{at},
              static_cast<std::uint32_t>(std::min(plain_end - at, run_max)),
              {}};
    if (run.count == 0) {
      run.group = conditions.front().group;
      run.count = run.group.count;
      if (run.count == 0 || conditions.front().only_as != 0 || at + run.count > end) return;
    }
    Entry* const last = offers_.empty() ? nullptr : &offers_.back();
    if (last && last->stream == stream && last->first.raw() + last->count == at && last->group.count == 0 &&
        run.group.count == 0 && last->count + run.count <= run_max)
      last->count += run.count;
    else
      offers_.push_back(run);
    at += run.count;
  }
}

// Such an entry counts at no voter before its payload is synced there (A2), so a failed write cannot leave a
// committed number without an event. Only stored events decide where a stream begins in the log.
void LeadershipToken::number_offers(std::span<const Entry> offers) {
  for (const Entry& run : offers) {
    if (log_.tail() - log_.committed() >= context_.config.window_entries) return;
    const Seq numbered = log_.numbered(run.stream);
    if (numbered != Seq{} && run.first == next(numbered) && run.epoch == log_.epoch() &&
        log_.may_number(run.stream))
      log_.append(run);
  }
}

// A3: only the token's holder assigns numbers, at the end of its log, to payload that it has, and in the
// order of each stream. So each position of an epoch has one writer, and each event has one number.
void LeadershipToken::assign_numbers(Time now) {
  const std::vector<Entry> offers = std::exchange(offers_, {});
  if (!epoch_.is_leader()) return;
  const SequencerConfig& config = context_.config;
  const std::uint64_t uncommitted = log_.tail() - log_.committed();
  if ((!log_.pending() && offers.empty()) || uncommitted >= config.window_entries ||
      changer_.pause_for_catch_up(now))
    return;
  const std::uint64_t former_tail = log_.tail();
  log_.number_pending(epoch_.promised(), config.window_entries - uncommitted, config.run_events);
  number_offers(offers);
  if (load_.events == 0) load_.since = now;
  for (std::uint64_t lsn = former_tail + 1; lsn <= log_.tail(); ++lsn) {
    const Entry entry = log_.entry(lsn);
    load_.events += entry.count;
    if (const auto slot = slots_.find(entry.stream.publisher)) load_.published[*slot] += entry.count;
  }
}

void LeadershipToken::rotate(Time now, Effects& fx) {
  const SequencerConfig& config = context_.config;
  if (!epoch_.is_leader() || slots_.is_only_voter() || config.rotation == Rotation::sticky) return;
  if (load_.events == 0 || (load_.events < config.turn_events && now - load_.since < config.turn_time))
    return;
  // The token stays until the epoch and the configuration are established.
  const auto configurations = slots_.active();
  if (configurations.size() != 1 || !epoch_.has_committed_in_epoch()) return;
  if (const auto successor = choose_successor(configurations.front().seats)) {
    sender_.send(fx);  // The entries go first, because the successor continues after them.
    transfer(now, *successor, fx);
  } else {
    load_ = {now, 0, {}};
  }
}

// The successor is the next linked voter that is up to date. With rotation by load, it must also have
// published most of the events, and more than twice as many as the leader.
std::optional<Slot> LeadershipToken::choose_successor(const Seats& configuration) const {
  const Slot own = slots_.own();
  for (std::size_t step = 1; step < places_max; ++step) {
    const Slot slot = (own + step) % places_max;
    const auto is_its_seat = [&](const Seat& seat) {
      return seat.place == slot && seat.life == progress_[slot].incarnation;
    };
    if (!slots_.link(slot) || !progress_.has_committed_entries(slot) ||
        std::ranges::none_of(configuration.voters, is_its_seat))
      continue;
    const std::uint64_t published = load_.published[slot];
    if (context_.config.rotation == Rotation::by_time ||
        (2 * published > load_.events && published > 2 * load_.published[own]))
      return slot;
  }
  return std::nullopt;
}

// A5: the leader grants a token once, to one voter, and then stops writing. It only ever resends the same
// grant. If the successor fails, the epoch ends, because a second grant could create two writers.
void LeadershipToken::transfer(Time now, Slot to, Effects& fx) {
  const wire::GrantTurn grant{context_.topic,     epoch_.promised(),
                              epoch_.token() + 1, progress_[to].incarnation,
                              log_.tail(),        log_.chain_at(log_.tail())};
  slots_.send(to, grant, fx);
  if (BOATO_MUTANT(mutant::leader_writes_after_grant)) return;
  epoch_.begin_transfer();
  transfer_ = {grant, to, now + context_.config.again_after, now + 2 * monitor_.timeout()};
}

void LeadershipToken::on_grant(Time now, Slot from, const wire::GrantTurn& grant, Effects& fx) {
  timer_.request_flush();
  // A6: a token ends with the process that accepted it. A restarted voter may have written entries that it
  // has forgotten, so it accepts no token of an epoch that it had promised before the restart.
  if (grant.life != slots_.incarnation()) return;
  if (epoch_.precedes_restart(grant.epoch) && !BOATO_MUTANT(mutant::token_accepted_after_restart)) return;
  // The grant is obsolete or a duplicate.
  if (grant.epoch != epoch_.promised() || grant.turn <= epoch_.token()) return;
  // The transfer will expire, and its sender will end the epoch.
  if (!can_store_) return;
  // A3: the successor continues exactly where the former leader stopped. The grant will be sent again.
  if (!BOATO_MUTANT(mutant::token_accepted_without_log)) {
    if (!epoch_.is_log_current() || grant.after > log_.tail()) return fetcher_.request(now, from, fx);
    if (log_.tail() != grant.after || log_.chain_at(grant.after) != grant.chain) return;
  }
  acquire(now, grant.turn);
}

void LeadershipToken::set_can_store(bool value) {
  if (std::exchange(can_store_, value) == value) return;
  timer_.request_flush();
  if (!can_store_ && epoch_.role() != VoterRole::follower) epoch_.resign();
}

Time LeadershipToken::next_deadline() const {
  return epoch_.role() == VoterRole::transferring ? transfer_.resend_at : never;
}

void LeadershipToken::on_deadline(Time now, Effects& fx) {
  if (now < next_deadline()) return;
  if (now >= transfer_.expires) return epoch_.resign();
  transfer_.resend_at = now + context_.config.again_after;
  slots_.send(transfer_.to, transfer_.grant, fx);
}

}  // namespace boato::sequencer
