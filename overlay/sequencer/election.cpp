// SPDX-License-Identifier: Apache-2.0
#include "overlay/sequencer/election.hpp"

#include "overlay/sequencer/mutants.hpp"
#include "overlay/wire/configuration_number.hpp"

#include <algorithm>

namespace boato::sequencer {

// A voter that lacks committed payload leaves the election to those that have it.
bool Election::is_eligible() const {
  return slots_.is_voter() && token_.can_store() && log_.whole() >= log_.committed();
}

void Election::campaign(Time now, Effects& fx) {
  if (!is_eligible()) return;
  ++attempt_;
  epoch_.become_pre_candidate();
  ballot_ = {{}, {}, now + monitor_.timeout()};
  ballot_.votes[slots_.own()] = slots_.incarnation();
  if (tally() != Outcome::open) return request_votes(now, fx);
  slots_.broadcast(pre_vote_request(), fx);
}

void Election::on_pre_vote(Time now, Slot from, const wire::Canvassed& answer, Effects& fx) {
  epoch_.observe_round(answer.promised.round);
  if (epoch_.role() != VoterRole::pre_candidate || answer.attempt != attempt_) return;
  timer_.request_flush();
  if (answer.yes) {
    ballot_.votes[from] = answer.life;
    if (tally() != Outcome::open) request_votes(now, fx);
  } else if (answer.position > log_.position()) {
    fetcher_.request(now, from, fx);
  }
}

void Election::request_votes(Time now, Effects& fx) {
  // If the dropped entries are committed, the voters that hold them have longer logs and refuse their votes.
  drop_entries_without_payload();
  changer_.apply();
  if (!slots_.is_voter()) return;  // A dropped entry had made this peer a voter.
  epoch_.promise_own_epoch(slots_.own(), context_.self.incarnation);
  epoch_.become_candidate();
  ballot_ = {{}, {}, monitor_.start_candidacy(now)};
  if (journal_.is_promise_durable()) ballot_.votes[slots_.own()] = slots_.incarnation();
  if (!lead_if_elected(now)) slots_.broadcast(vote_request(), fx);
}

void Election::on_vote(Time now, Slot from, const wire::Promise& answer, Effects& fx) {
  epoch_.observe_round(answer.promised.round);
  if (epoch_.role() != VoterRole::candidate || answer.epoch != epoch_.promised()) return;
  timer_.request_flush();
  if (!answer.yes) {
    if (answer.position > log_.position()) fetcher_.request(now, from, fx);
    return;
  }
  if (has_lost_entries(from, answer)) return;
  ballot_.votes[from] = answer.life;
  if (log_.has(answer.position)) ballot_.matches[from] = answer.position.lsn;
  lead_if_elected(now);
}

// The same incarnation has acknowledged entries that neither it nor this candidate has, and it knows of no
// later epoch that could have removed them. Its disk has lost data, so its vote does not satisfy rule A8.
bool Election::has_lost_entries(Slot slot, const wire::Promise& answer) const {
  const VoterProgress& voter = progress_[slot];
  const LogPosition acknowledged{voter.epoch, voter.match};
  return voter.incarnation == answer.life && voter.match > 0 && answer.promised <= voter.epoch &&
         answer.position < acknowledged && log_.position() < acknowledged;
}

void Election::count_own_vote(Time now) {
  if (epoch_.role() != VoterRole::candidate) return;
  ballot_.votes[slots_.own()] = slots_.incarnation();
  lead_if_elected(now);
}

void Election::repeat_requests(Effects& fx) const {
  for (Slot slot = 0; slot < places_max; ++slot) {
    if (ballot_.votes[slot]) continue;
    if (epoch_.role() == VoterRole::pre_candidate) slots_.send(slot, pre_vote_request(), fx);
    if (epoch_.role() == VoterRole::candidate) slots_.send(slot, vote_request(), fx);
  }
}

// A candidate wins with a quorum of every active configuration, in the incarnations that these name.
// Without such a quorum, it creates a new log if all voters agree, in whichever incarnation. Only all of them
// together know that nobody remembers more. On disk, a log that some voter remembers is never replaced,
// because lost disks can return. An operator decides that case.
Election::Outcome Election::tally() const {
  const auto sets = slots_.quorum_sets(log_.whole());
  bool has_quorum = !sets.empty();
  std::size_t missing = 0;
  for (const OrderLog::Seated& set : sets) {
    std::size_t valid = 0;
    for (const Seat& seat : set.seats.voters) {
      const std::optional<Incarnation>& vote = ballot_.votes[seat.place];
      valid += vote && (*vote == seat.life || BOATO_MUTANT(mutant::new_incarnation_counts_as_old)) ? 1 : 0;
      missing += vote ? 0 : 1;
    }
    has_quorum = has_quorum && valid >= set.seats.quorum();
  }
  if (has_quorum) return Outcome::won;
  if (sets.empty() && !context_.may_create_log) return Outcome::open;
  if (sets.empty() && has_quorum_of_founders()) return Outcome::creates_log;
  const std::size_t voters = sets.empty() ? slots_.initial().size() : sets.back().seats.voters.size();
  if (sets.empty())
    for (Slot slot = 0; slot < voters; ++slot) missing += ballot_.votes[slot] ? 0 : 1;
  const std::size_t tolerated = BOATO_MUTANT(mutant::majority_creates_log) ? (voters - 1) / 2 : 0;
  return missing <= tolerated && (sets.empty() || !context_.config.disk) ? Outcome::creates_log
                                                                         : Outcome::open;
}

// A first voter in the incarnation that the creation record names has lost nothing. If a majority of them has
// no log, no entry was ever committed.
bool Election::has_quorum_of_founders() const {
  if (slots_.initial_number() != 1 || founders_.size() != slots_.initial().size()) return false;
  std::size_t valid = 0;
  for (Slot slot = 0; slot < founders_.size(); ++slot)
    valid += ballot_.votes[slot] == founders_[slot] ? 1 : 0;
  return valid >= slots_.initial().quorum();
}

bool Election::lead_if_elected(Time now) {
  const Outcome outcome = tally();
  if (outcome == Outcome::open) return false;
  if (outcome == Outcome::won)
    log_.append({EntryKind::start, epoch_.promised(), {}, {}, 0, {}});
  else
    begin_generation(configuration_of_new_log());
  token_.acquire(now, 1);
  // A vote says where the voter's log ends. Any other voter asks if it lacks more than the new entry.
  for (Slot slot = 0; slot < places_max; ++slot)
    progress_.set_sent(slot, ballot_.matches[slot].value_or(log_.tail() - 1));
  return true;
}

// The lost voters may have committed other events in place of the uncommitted runs. These runs keep their
// sequence numbers, but move to the new generation, so that no number of the old one names two events.
void Election::begin_generation(const Seats& seats) {
  std::uint64_t kept = log_.committed();
  for (Slot slot = 0; slot < places_max; ++slot)
    if (progress_[slot].epoch == log_.epoch()) kept = std::max(kept, progress_[slot].commit);
  kept = std::min(kept, log_.tail());  // A peer can report any position.
  std::vector<Entry> runs;
  for (std::uint64_t lsn = kept + 1; lsn <= log_.tail(); ++lsn)
    if (Entry entry = log_.entry(lsn); entry.kind == EntryKind::run) runs.push_back(std::move(entry));
  if (!runs.empty()) {
    log_.cut(kept + 1);
    for (std::optional<std::uint64_t>& match : ballot_.matches) match = std::min(match.value_or(kept), kept);
  }
  log_.append({EntryKind::found, epoch_.promised(), {}, {}, 0, seats});
  for (Entry& run : runs) {
    run.epoch = epoch_.promised();
    log_.append(run);
  }
}

// The generation rises whichever voter creates the log. Each creator of the former log either remembers its
// generation or has a later incarnation.
Seats Election::configuration_of_new_log() const {
  Seats seats{0, slots_.initial_number(), {}};
  if (const auto configurations = slots_.active(); !configurations.empty()) {
    seats = configurations.back().seats;
  } else {
    const bool by_founders = has_quorum_of_founders();
    for (const PeerId& peer : slots_.initial().voters()) {
      const Slot slot = seats.voters.size();
      seats.voters.push_back(
          {static_cast<std::uint8_t>(slot), peer, by_founders ? founders_[slot] : Incarnation{}});
    }
  }
  seats.generation = committer_.generation() + 1;
  for (Seat& seat : seats.voters) {
    seat.life = ballot_.votes[seat.place].value_or(seat.life);
    seats.generation = std::max(seats.generation, wire::least_generation(seats.number, seat.life));
  }
  return seats;
}

// A leader must have the payload of every entry that it may commit.
void Election::drop_entries_without_payload() {
  if (const std::uint64_t kept = std::max(log_.whole(), log_.committed()); log_.tail() > kept)
    log_.cut(kept + 1);
}

bool Election::is_deadlocked(std::span<const PeerId> lost) const {
  if (!slots_.is_voter() || failed_.progress_count != timer_.progress_count()) return false;
  for (Slot slot = 0; slot < places_max; ++slot) {
    const std::optional<PeerId>& peer = slots_.peer(slot);
    const bool has_vote = peer && (slots_.active().empty() || slots_.is_configured(slot));
    if (has_vote && !failed_.votes[slot] && std::ranges::count(lost, *peer) == 0) return false;
  }
  return failed_.votes[slots_.own()].has_value();
}

// The survivor of a recovery continues its log alone, in a new generation. Later voters start from a
// snapshot, since committed events may be lost.
bool Election::take_over_as_survivor(Time now) {
  const Self& self = context_.self;
  const std::optional<Proposal>& proposal = slots_.proposal();
  if (!proposal || !proposal->is_final || !proposal->voters.has(self.id) ||
      !slots_.predates(proposal->number) || !wire::is_recovery(proposal->number))
    return false;
  const std::uint64_t number = proposal->number;
  slots_.drop_proposal();
  drop_entries_without_payload();
  log_.give_up(log_.committed());
  log_.trim(0);
  journal_.require_snapshot();

  const auto slot = static_cast<std::uint8_t>(slots_.own() == no_slot ? 0 : slots_.own());
  epoch_.promise_own_epoch(slot, self.incarnation);
  const Incarnation incarnation = slots_.incarnation();
  const std::uint64_t generation =
      std::max(committer_.generation() + 1, wire::least_generation(number, incarnation));
  begin_generation({generation, number, {{slot, self.id, incarnation}}});
  changer_.apply();
  token_.acquire(now, 1);
  return true;
}

void Election::on_deadline(Time now) {
  if (now < next_deadline()) return;
  if (epoch_.role() == VoterRole::pre_candidate) failed_ = {ballot_.votes, timer_.progress_count()};
  epoch_.become_follower();
  timer_.on_election_timeout(now);
}

}  // namespace boato::sequencer
