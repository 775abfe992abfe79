// SPDX-License-Identifier: Apache-2.0
// Who writes after the holder of the turn has gone: a new epoch.
//   suspects -> CANVASS: would you follow? -> PREPARE: promise! -> a majority has -> START, the first entry
#include "overlay/base/mutant.hpp"
#include "overlay/sequencer/order_voter.hpp"
#include "overlay/wire/configuration_number.hpp"

#include <algorithm>

namespace boato {

// Whether this voter would rather have another holder. Safety does not depend on it.
bool OrderVoter::suspects(Time now) const {
  if (holder_ == wire::no_holder) return now >= bid_until_;
  if (holder_ == me_) return !holds_turn() && !std::holds_alternative<Passing>(role_);
  if (!link(holder_)) return true;
  return waits_since_ != never && now - std::max(waits_since_, voters_[holder_].heard) >= patience();
}

// A majority of every set of seats that may count. Where there is none, the log is founded: by all voters,
// whatever their lives, for only all of them know that nobody remembers more. On disk a log that somebody
// remembers is never founded anew: lost disks come back, and an operator decides.
OrderVoter::Elected OrderVoter::elected(const Votes& votes) const {
  const auto active = log_.seats(log_.whole());
  bool majority = !active.empty();
  std::size_t missing = 0, most = 0;
  for (const OrderLog::Seated& seated : counting(active)) {
    std::size_t count = 0;
    for (const Seat& seat : seated.seats.voters) {
      const auto& life = votes[seat.place];
      count += life && (*life == seat.life || BOATO_MUTANT(511)) ? 1 : 0;
      missing += life ? 0 : 1;
    }
    majority = majority && count >= seated.seats.quorum();
    most = seated.seats.voters.size();
  }
  if (majority) return Elected::yes;
  if (active.empty()) {
    most = set_.size();
    for (std::size_t i = 0; i < most; ++i) missing += votes[i] ? 0 : 1;
  }
  if (missing > (BOATO_MUTANT(513) ? (most - 1) / 2 : 0)) return Elected::no;
  return active.empty() || !config_.disk ? Elected::founds : Elected::no;
}

// Not if it lacks payload that others hold.
bool OrderVoter::electable() const { return counts_ && able_ && log_.whole() >= log_.committed(); }

// The candidate's log must also reach the committed entries whose payload this voter lacks. After restarts,
// this voter may be the only one that knows them.
bool OrderVoter::may_follow(const LogPosition& candidate) const {
  const LogPosition committed{log_.epoch_at(log_.committed()), log_.committed()};
  return candidate >= log_.position() && (config_.disk || candidate >= committed);
}

void OrderVoter::canvass(Time now, Effects& fx) {
  if (!electable()) return;
  Canvassing asks{++attempts_, {}, now + patience()};
  asks.votes[me_] = life_;
  role_ = asks;
  if (elected(asks.votes) != Elected::no) return stand(now, fx);
  send_all(wire::Canvass{topic_, attempts_, log_.position()}, fx);
}

void OrderVoter::on(Time now, const LinkInfo& from, const wire::Canvass& m, Effects& fx) {
  if (m.position < log_.position())
    answer_stranger(now, from, log_.has(m.position) ? std::min(m.position.lsn, log_.committed()) : 0, fx);
  // A removed voter can have the entry that removes it, and miss that this entry is committed.
  else if (m.position == log_.position() && log_.committed() > log_.base())
    answer_stranger(now, from, log_.committed() - 1, fx);
  const auto voter = voter_of(from, m.position.epoch, fx);
  if (!voter) return;
  stirred_ = true;
  const LogPosition own = log_.position();
  const bool doubts = suspects(now) || holder_ == *voter;
  // Who sees no reason asks the holder, and finds one if that does not answer.
  if (!doubts && doubts_since_ == never) {
    doubts_since_ = now;
    if (const LinkInfo* holder = link(holder_))
      send(holder->id, Flow::control, wire::Ordered{topic_, state(), 0, wire::OrderWish::state}, fx);
  }
  send(from.id, Flow::control,
       wire::Canvassed{topic_, m.attempt, doubts && may_follow(m.position), life_, promised_, own}, fx);
}

void OrderVoter::on(Time now, const LinkInfo& from, const wire::Canvassed& m, Effects& fx) {
  const auto voter = voter_of(from, m.promised, fx);
  if (!voter) return;
  rounds_ = std::max(rounds_, m.promised.round);
  auto* asks = std::get_if<Canvassing>(&role_);
  if (!asks || asks->attempt != m.attempt) return;
  stirred_ = true;
  if (!m.yes) {
    if (m.position > log_.position()) want(now, *voter, fx);
    return;
  }
  asks->votes[*voter] = m.life;
  if (elected(asks->votes) != Elected::no) stand(now, fx);
}

// How long a candidacy may take. Longer each time in vain: the disks of those that promise may be slow.
Time OrderVoter::bid(Time now) { return now + patience() * (1 << std::min(bids_++, 5U)); }

void OrderVoter::stand(Time now, Effects& fx) {
  // Without their payload these are nothing to stand for; if they are decided, others hold more than we do
  // and promise nothing.
  if (log_.tail() > log_.whole()) log_.cut(std::max(log_.whole(), log_.committed()) + 1);
  place_voters();
  if (!counts_) return;  // what seated us was among them
  adopt(now, {rounds_ + 1, static_cast<std::uint8_t>(me_), self_.incarnation});
  Standing stands{{}, {}, bid(now)};
  if (promise_kept()) stands.votes[me_] = life_;
  role_ = stands;
  if (const Elected how = elected(stands.votes); how != Elected::no) return win(now, how);
  send_all(wire::Prepare{topic_, promised_, log_.position()}, fx);
}

// A7, promise: whoever promises an epoch acknowledges nothing of earlier ones, ever; so what an old holder
// has not decided by then it never will. A promise never falls (disk: it is synced before it is given).
// A8, choose: only a log that goes as far as ours is promised. What a majority had acknowledged is known to
// one of those that promise, so the new epoch's log has it (Raft, section 5.4.1).
void OrderVoter::on(Time now, const LinkInfo& from, const wire::Prepare& m, Effects& fx) {
  const auto voter = voter_of(from, m.epoch, fx);
  if (!voter) return;
  stirred_ = true;
  // Its question or our answer was lost.
  if (given_ && given_->promise.epoch == m.epoch && m.epoch == promised_ && promise_kept())
    return send(from.id, Flow::control, given_->promise, fx);
  const OrderEpoch before = promised_;
  const LogPosition own = log_.position();
  const bool yes = m.epoch > promised_ && (may_follow(m.position) || BOATO_MUTANT(508));
  if (yes && !BOATO_MUTANT(507)) {
    adopt(now, m.epoch);
    bid_until_ = bid(now);  // until then no other candidate is any better
  }
  const wire::Promise answer{topic_, m.epoch, yes, life_, before, own};
  if (yes) given_ = {*voter, answer};
  if (!yes || promise_kept() || BOATO_MUTANT(515)) send(from.id, Flow::control, answer, fx);
}

void OrderVoter::on(Time now, const LinkInfo& from, const wire::Promise& m, Effects& fx) {
  const auto voter = voter_of(from, m.promised, fx);
  if (!voter) return;
  rounds_ = std::max(rounds_, m.promised.round);
  auto* stands = std::get_if<Standing>(&role_);
  if (!stands || m.epoch != promised_) return;
  stirred_ = true;
  if (!m.yes) {
    if (m.position > log_.position()) want(now, *voter, fx);
    return;
  }
  // It had acknowledged more, in this life, and has heard of no later epoch that could have cut it: its disk
  // has lost something, whatever it says.
  const Voter& v = voters_[*voter];
  const LogPosition acknowledged{v.epoch, v.end};
  if (v.life == m.life && v.end > 0 && m.promised <= v.epoch && m.position < acknowledged &&
      log_.position() < acknowledged)
    return;
  stands->votes[*voter] = m.life;
  if (log_.has(m.position)) stands->known[*voter] = m.position.lsn;
  if (const Elected how = elected(stands->votes); how != Elected::no) win(now, how);
}

void OrderVoter::win(Time now, Elected how) {
  const Standing stood = std::get<Standing>(role_);
  Entry e{EntryKind::start, promised_, {}, {}, 0, {}};
  if (how == Elected::founds) {
    e.kind = EntryKind::found;
    // Rises whoever founds: all that had founded it before are among these, or have newer lives.
    const auto active = seats();
    if (!active.empty()) e.seats = active.back().seats;
    if (active.empty())
      for (std::size_t i = 0; i < set_.size(); ++i)
        e.seats.voters.push_back({static_cast<std::uint8_t>(i), set_.voters()[i], {}});
    if (active.empty()) e.seats.number = number_;
    e.seats.generation = generation_ + 1;
    for (Seat& seat : e.seats.voters) {
      seat.life = stood.votes[seat.place].value_or(Incarnation{});
      e.seats.generation = std::max(e.seats.generation, wire::least_generation(e.seats.number, seat.life));
    }
  }
  log_.append(e);
  take_turn(now, 1);
  // Who promised has said where its log ends; the others ask if they lack more than this entry.
  for (std::size_t i = 0; i < places_max; ++i) voters_[i].sent = stood.known[i].value_or(log_.tail() - 1);
}

bool OrderVoter::is_deadlocked(std::span<const PeerId> lost) const {
  for (std::size_t i = 0; i < places_max; ++i)
    if (voters_[i].peer && !willing_[i] && (seats().empty() || sits(i)) &&
        std::ranges::count(lost, *voters_[i].peer) == 0)
      return false;
  return counts_ && willing_[me_].has_value();
}

bool OrderVoter::predates(std::uint64_t configuration) const {
  const auto active = seats();
  return !active.empty() && wire::lineage_of(active.back().seats.number) < wire::lineage_of(configuration);
}

// The survivor of a recovery continues its log alone, in a new generation. Later voters start from a
// snapshot, since committed events may be lost.
void OrderVoter::take_over(Time now) {
  const std::uint64_t number = std::exchange(wish_, std::nullopt)->number;
  if (const std::uint64_t kept = std::max(log_.whole(), log_.committed()); log_.tail() > kept)
    log_.cut(kept + 1);
  log_.give_up(log_.committed());
  log_.trim(0);
  state_changed_ = unplaced_ = true;
  forked_ = false;
  const auto place = static_cast<std::uint8_t>(me_ == no_place ? 0 : me_);
  adopt(now, {rounds_ + 1, place, self_.incarnation});
  Entry e{EntryKind::found, promised_, {}, {}, 0, {}};
  e.seats = {
      std::max(generation_ + 1, wire::least_generation(number, life_)), number, {{place, self_.id, life_}}};
  log_.append(e);
  place_voters();
  take_turn(now, 1);
}

}  // namespace boato
