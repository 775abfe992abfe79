// SPDX-License-Identifier: Apache-2.0
// Writing the log while the turn is ours, sending it, and giving the turn away.
#include "overlay/base/mutant.hpp"
#include "overlay/sequencer/order_voter.hpp"

#include <algorithm>
#include <utility>

namespace boato {

// A3, assign: only whoever holds the turn, only behind the log that it has whole, only payload that it holds,
// and of each stream only the next event. So each place of an epoch has one writer, and each event one
// number.
void OrderVoter::number(Time now) {
  auto* turn = std::get_if<Holding>(&role_);
  if (!turn) return;
  const std::uint64_t waiting = log_.tail() - log_.committed();
  if (!log_.pending() || waiting >= config_.window_entries || makes_room(now)) return;
  const std::uint64_t before = log_.tail();
  log_.number_pending(promised_, config_.window_entries - waiting, config_.run_events);
  if (turn->events == 0) turn->since = now;
  for (std::uint64_t lsn = before + 1; lsn <= log_.tail(); ++lsn) {
    const Entry e = log_.entry(lsn);
    turn->events += e.count;
    if (const auto voter = place_of(e.stream.publisher)) turn->published[*voter] += e.count;
  }
}

void OrderVoter::share(Effects& fx) {
  const bool writes = holds_turn() || std::holds_alternative<Passing>(role_);
  const bool announce = std::exchange(announce_, false);
  // Who is to be a voter and has nothing begins with the state, behind what the members have been told. So
  // goes on, in memory, who stands at an event that has been let go.
  const std::uint64_t told = std::max(taken_upto_, log_.base());
  for (std::size_t i = 0; i < places_max; ++i) {
    Voter& v = voters_[i];
    if (!v.peer || told == 0 || !(writes || v.serve)) continue;
    const bool stands = !config_.disk && v.epoch == promised_ && v.end > 0 &&
                        v.end < std::min(told, v.sent) && v.renewed <= v.end && log_.gone(v.end + 1) &&
                        !BOATO_MUTANT(517);
    const bool begins = v.sent == 0 && !sits(i);
    if (!(begins || stands) || !link(i)) continue;
    const std::vector<std::byte> packed = pack_state(log_.state(told));
    send(link(i)->id, Flow::repair, wire::OrderSnapshot{topic_, state(), packed}, fx);
    v.sent = std::max(v.sent, told);
    v.renewed = told;
  }
  std::array<bool, places_max> done{};
  const auto lacks = [&](std::size_t i) {
    const Voter& v = voters_[i];
    const bool due = announce || ((writes || v.serve) && v.sent < log_.tail());
    return due && !done[i] && i != me_ && link(i);
  };
  for (std::size_t i = 0; i < places_max; ++i) {
    if (!lacks(i)) continue;
    // All that lack the same entries get the same bytes.
    std::array<std::size_t, places_max> same{};
    std::array<LinkId, places_max> to{};
    std::size_t count = 0;
    const std::uint64_t after = voters_[i].sent;
    for (std::size_t k = i; k < places_max; ++k) {
      if (voters_[k].sent != after || !lacks(k)) continue;
      done[k] = true;
      to[count] = link(k)->id;
      same[count++] = k;
    }
    std::uint64_t upto = after;
    send_entries(after, std::span{to}.first(count), upto, fx);
    for (const std::size_t k : std::span{same}.first(count)) {
      voters_[k].sent = upto;
      voters_[k].told = true;
      if (upto >= log_.tail()) voters_[k].serve = false;
    }
  }
}

// Who was a voter, or nearly one, and has missed that others are, asks those that it knows. The log tells it.
void OrderVoter::answer_stranger(Time now, const LinkInfo& from, std::uint64_t after, Effects& fx) {
  if (forked_ || place_of(from.peer) || now < stranger_at_ || after >= log_.tail()) return;
  stranger_at_ = now + config_.again_after;
  std::uint64_t upto = 0;
  send_entries(after, std::array{from.id}, upto, fx);
}

// One page of entries behind `after`; the state instead, if those have been let go.
void OrderVoter::send_entries(std::uint64_t after, std::span<const LinkId> to, std::uint64_t& upto,
                              Effects& fx) {
  if (after < log_.base()) {
    const std::vector<std::byte> packed = pack_state(log_.state(log_.committed()));
    send(to, Flow::repair, wire::OrderSnapshot{topic_, state(), packed}, fx);
    upto = log_.committed();
    return;
  }
  after = std::min(after, log_.tail());
  writer_.clear();
  for (upto = after; upto < log_.tail() && writer_.bytes().size() < config_.page_bytes;)
    writer_.add(log_.entry(++upto));
  send(to, Flow::control,
       wire::Order{topic_, state(), log_.epoch(), after, log_.chain_at(after), writer_.bytes()}, fx);
}

void OrderVoter::consider_passing(Time now, Effects& fx) {
  auto* turn = std::get_if<Holding>(&role_);
  if (!turn || alone() || config_.rotation == Rotation::sticky || turn->events == 0) return;
  if (turn->events < config_.turn_events && now - turn->since < config_.turn_time) return;
  const auto active = seats();
  if (active.size() != 1 || log_.epoch_at(log_.committed()) != promised_) return;
  const auto healthy = [&](std::size_t i) {
    return i != me_ && link(i) && up_to_date(i) &&
           std::ranges::any_of(active.front().seats.voters, [&](const Seat& seat) {
             return seat.place == i && seat.life == voters_[i].life;
           });
  };
  std::optional<std::size_t> to;
  for (std::size_t k = 1; k < places_max && !to; ++k) {
    const std::size_t i = (me_ + k) % places_max;
    if (!healthy(i)) continue;
    if (config_.rotation == Rotation::by_time ||
        (turn->published[i] * 2 > turn->events && turn->published[i] > 2 * turn->published[me_]))
      to = i;
  }
  if (!to) {
    *turn = Holding{now, 0, {}};
    return;
  }
  share(fx);  // the log first: the next holder goes on behind it
  pass(now, *to, fx);
}

// A5, grant: a turn is given to one voter, once, and nothing is written in it afterwards; what is sent again
// are the same bytes. If the voter dies with it, the epoch ends: a second grant could make two writers.
void OrderVoter::pass(Time now, std::size_t to, Effects& fx) {
  const wire::GrantTurn grant{topic_,           promised_,   turn_ + 1,
                              voters_[to].life, log_.tail(), log_.chain_at(log_.tail())};
  send(link(to)->id, Flow::control, grant, fx);
  if (BOATO_MUTANT(505)) return;
  role_ = Passing{grant, to, now + config_.again_after, now + 2 * patience()};
}

void OrderVoter::on(Time now, const LinkInfo& from, const wire::GrantTurn& m, Effects& fx) {
  const auto voter = voter_of(from, m.epoch, fx);
  if (!voter) return;
  stirred_ = true;
  // A6, crash: a turn dies with the process that took it. Who has started again may have written in it what
  // it no longer knows, so it takes no turn of an epoch that it had promised before.
  if (m.life != life_ || (m.epoch <= no_turn_upto_ && !BOATO_MUTANT(506))) return;
  if (m.epoch != promised_ || m.turn <= turn_) return;  // over, or taken
  if (!able_) return;                                   // whoever gave it ends the epoch
  // A3: a turn is taken up exactly where the one before has ended. It will be offered again.
  if ((!following() || m.after > log_.tail()) && !BOATO_MUTANT(510)) return want(now, *voter, fx);
  if ((log_.tail() != m.after || log_.chain_at(m.after) != m.chain) && !BOATO_MUTANT(510)) return;
  take_turn(now, m.turn);
}

void OrderVoter::take_turn(Time now, std::uint64_t turn) {
  bids_ = 0;
  turn_ = turn;
  holder_ = static_cast<std::uint8_t>(me_);
  role_ = Holding{now, 0, {}};
  announce_ = true;
  for (Voter& v : voters_) v.sent = std::max(v.sent, log_.tail());  // who lacks something asks
  moved(now);
}

void OrderVoter::resign(Time now) {
  role_ = Following{};
  holder_ = wire::no_holder;
  moved(now);
}

}  // namespace boato
