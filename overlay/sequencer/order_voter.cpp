// SPDX-License-Identifier: Apache-2.0
// Composition and time: what a turn of the owner ends with, and what happens while something waits. A voter
// that waits for nothing has no timer and sends nothing.
#include "overlay/sequencer/order_voter.hpp"

#include "overlay/base/check.hpp"
#include "overlay/base/mutant.hpp"
#include "overlay/wire/configuration_number.hpp"

#include <algorithm>
#include <tuple>
#include <utility>

namespace boato {

OrderVoter::OrderVoter(const SequencerConfig& config, wire::ReplicaSet voters, const Self& self,
                       const LinkTable& links, TopicTag topic, Rng rng, std::uint64_t number)
    : config_{config},
      set_{std::move(voters)},
      number_{number},
      self_{self},
      links_{links},
      topic_{topic},
      rng_{rng},
      life_{self.incarnation},
      log_{config.streams_max, config.starts_max} {
  place_voters();
}

const LinkInfo* OrderVoter::link(std::size_t voter) const {
  return voter < places_max && voter != me_ && voters_[voter].peer ? links_.find(*voters_[voter].peer)
                                                                   : nullptr;
}

// None: it has no say here, or speaks of what cannot be.
std::optional<std::size_t> OrderVoter::voter_of(const LinkInfo& from, const OrderEpoch& epoch,
                                                Effects& fx) const {
  const auto voter = place_of(from.peer);
  if (!voter || *voter == me_ || forked_) return std::nullopt;
  if (sensible(epoch)) return voter;
  fx.refuse(DropReason::malformed, from.id, from.peer, topic_);
  return std::nullopt;
}

wire::VoterState OrderVoter::state() const {
  return {promised_, turn_, holder_, life_, end(), log_.committed()};
}

template <class M>
void OrderVoter::send_all(const M& m, Effects& fx) {
  std::array<LinkId, places_max> to{};
  std::size_t count = 0;
  for (std::size_t i = 0; i < places_max; ++i)
    if (const LinkInfo* l = link(i)) to[count++] = l->id;
  send(std::span{to}.first(count), Flow::control, m, fx);
}
template void OrderVoter::send_all(const wire::Canvass&, Effects&);
template void OrderVoter::send_all(const wire::Prepare&, Effects&);

void OrderVoter::on_held(Time now, const StreamKey& stream, SeqRange held, Effects& fx,
                         std::span<const wire::Condition> conditions) {
  if (!undecided()) moved(now);
  if (!log_.hold(stream, held.first, held.last, conditions))
    fx.drop(DropReason::streams_full, topic_, stream.publisher, held.count());
  stirred_ = true;
}

void OrderVoter::set_able(Time now, bool able) {
  if (std::exchange(able_, able) == able) return;
  stirred_ = true;
  if (!able && !std::holds_alternative<Following>(role_)) resign(now);
}

void OrderVoter::on_link_up(Time now, const LinkInfo& peer) {
  const auto voter = place_of(peer.peer);
  if (!voter || *voter == me_) return;
  Voter& v = voters_[*voter];
  v.answer = true;  // it may have missed something, or lost everything
  v.renewed = 0;
  if (v.process < peer.incarnation) {
    v.silent = true;
    if (holder_ == *voter) {  // A6: its turn died with its process
      holder_ = wire::no_holder;
      moved(now);
    }
  }
  v.process = std::max(v.process, peer.incarnation);
  stirred_ = true;
}

void OrderVoter::on_link_down(Time now, const PeerId& peer) {
  const auto voter = place_of(peer);
  if (!voter || *voter == me_) return;
  voters_[*voter].serve = voters_[*voter].answer = false;
  stirred_ = true;
  if (holder_ == *voter) moved(now);  // who waits looks anew at whom it waits for
}

void OrderVoter::flush(Time now, Effects& fx) {
  stirred_ = false;
  if (wish_ && wish_->decided && wish_->voters.has(self_.id) && predates(wish_->number) &&
      wire::is_recovery(wish_->number))
    take_over(now);
  if (forked_) return;
  // Alone there is nobody to ask, and nothing to wait for.
  if (alone() && std::holds_alternative<Following>(role_)) canvass(now, fx);
  do {
    place_voters();
    seat(now);
    number(now);
    keep();
    voters_[me_].epoch = promised_;
    voters_[me_].end = end();
  } while (settle(now));
  if (BOATO_MUTANT(509)) expose(log_.tail());
  // A stream can only be forgotten when no entry names it, so a log that is short of room keeps fewer
  // entries.
  log_.trim(log_.crowded() ? std::min<std::uint64_t>(config_.log_entries, config_.streams_max / 4)
                           : config_.log_entries);
  consider_passing(now, fx);
  share(fx);
  say(now, fx);
  pace(now);
}

bool OrderVoter::lacking() const {
  for (std::size_t i = 0; i < places_max; ++i) {
    const Voter& v = voters_[i];
    // A log of an older epoch lacks the first entry of this one, however long it is.
    const bool more = v.epoch > promised_ || (v.epoch == promised_ && (v.end > log_.tail() || !following()));
    if (more && v.end > 0 && link(i)) return true;
  }
  return false;
}

// Some voter has promised a later epoch and acknowledges nothing in ours, for ever.
bool OrderVoter::overtaken() const {
  if (!holds_turn()) return false;
  for (std::size_t i = 0; i < places_max; ++i)
    if (voters_[i].epoch > promised_ && link(i)) return true;
  return false;
}

// The holder sees to it that every voter it can reach has the whole log: a frame may be lost, and nothing
// more may ever be said.
bool OrderVoter::behind() const {
  if (!holds_turn()) return false;
  for (std::size_t i = 0; i < places_max; ++i)
    if ((voters_[i].epoch < promised_ || voters_[i].end < log_.tail()) && link(i)) return true;
  return false;
}

bool OrderVoter::waiting() const {
  if (!counts_) return lacking();
  if (undecided() || lacking() || overtaken() || behind() || unseated()) return true;
  if (doubts_since_ != never || std::holds_alternative<Passing>(role_)) return true;
  // Decided, and perhaps told to nobody: whoever held the turn has gone, or all have lost their power.
  if (!committed().empty() && !holds_turn() && !link(holder_)) return true;
  // To found the log takes all voters: as soon as they are there, not when the first event comes.
  if (!log_.seats(log_.tail()).empty()) return false;
  for (std::size_t i = 0; i < places_max; ++i)
    if (i != me_ && voters_[i].peer && !link(i)) return false;
  return true;
}

// Candidates do not all begin at once: the one behind the old holder first.
Duration OrderVoter::turn_of_candidate() const {
  Duration::rep rank = 0;
  for (std::size_t i = holder_ == wire::no_holder ? 0 : holder_ + 1U; counts_ && i % places_max != me_; ++i)
    rank += voters_[i % places_max].peer ? 1 : 0;
  return config_.stagger * rank;
}

// A question and its answer take as long as that: who gives up sooner never hears any.
Duration OrderVoter::patience() const {
  Duration rtt{0};
  for (std::size_t i = 0; i < places_max; ++i)
    if (const LinkInfo* to = link(i)) rtt = std::max(rtt, to->rtt);
  return config_.suspect_after + 2 * rtt;
}

// Something has changed for the better, or there is somebody else to wait for.
void OrderVoter::moved(Time) {
  waits_since_ = never;
  willing_ = {};
}

void OrderVoter::pace(Time now) {
  if (!waiting()) {
    waits_since_ = again_at_ = never;
    return;
  }
  if (waits_since_ != never) return;
  waits_since_ = now;
  again_every_ = config_.again_after;
  again_at_ = now + (suspects(now) ? turn_of_candidate() : again_every_);
}

Time OrderVoter::next_deadline() const {
  if (forked_) return never;
  if (stirred_) return Time{};
  Time due = std::min({again_at_, aside_at_, look_again_at_});
  if (holds_turn()) due = std::min(due, room_until_);
  if (const auto* asks = std::get_if<Canvassing>(&role_)) due = std::min(due, asks->until);
  if (const auto* stands = std::get_if<Standing>(&role_)) due = std::min(due, stands->until);
  if (const auto* passing = std::get_if<Passing>(&role_)) due = std::min(due, passing->again);
  return due;
}

void OrderVoter::on_deadline(Time now, Effects& fx) {
  if (forked_) return;
  if (auto* passing = std::get_if<Passing>(&role_); passing && passing->again <= now) {
    if (now >= passing->until) {
      resign(now);
    } else {
      passing->again = now + config_.again_after;
      if (const LinkInfo* to = link(passing->to)) send(to->id, Flow::control, passing->grant, fx);
    }
  }
  const auto over = [&](const auto* bid) { return bid && bid->until <= now; };
  if (const auto* asks = std::get_if<Canvassing>(&role_); over(asks)) willing_ = asks->votes;
  if (over(std::get_if<Canvassing>(&role_)) || over(std::get_if<Standing>(&role_))) {
    role_ = Following{};
    again_at_ = now + rng_.jitter(std::max(config_.stagger * static_cast<Duration::rep>(1 + rng_.below(4)),
                                           again_every_));
  }
  if (room_until_ <= now) room_until_ = never;
  if (look_again_at_ <= now) look_again_at_ = never;
  if (again_at_ <= now) try_again(now, fx);
  flush(now, fx);
}

void OrderVoter::try_again(Time now, Effects& fx) {
  again_at_ = now + rng_.jitter(again_every_);
  again_every_ = std::min(2 * again_every_, config_.again_max);
  if (doubts_since_ != never && now - doubts_since_ > 2 * patience()) doubts_since_ = never;
  const bool idle = std::holds_alternative<Following>(role_);
  // A holder that a majority no longer answers, or that others have outrun, makes room. It waits longer each
  // time, until something is decided: the disks of the others may be slow.
  const Duration longest = 2 * patience() * (1 << std::min(resigned_, 5U));
  if (holds_turn() && (overtaken() || (undecided() && now - waits_since_ >= longest))) {
    ++resigned_;
    resign(now);
    say(now, fx);
    return canvass(now, fx);
  }
  // In memory, restarted voters may have copied a log whose committed payload is gone everywhere. None of
  // them could stand for election while it waits for that payload.
  if (!config_.disk && !seated() && !link(holder_) && log_.whole() < log_.committed() &&
      now - waits_since_ >= 2 * config_.again_max) {
    begun_ = log_.state(log_.committed()).streams;
    log_.give_up(log_.committed());
  }
  if (idle && electable() && suspects(now)) return canvass(now, fx);
  if (!counts_)  // what nobody says any more is nothing to wait for
    for (Voter& v : voters_)
      if (now - v.heard > 10 * config_.again_max) v.end = 0;
  ask_again(fx);
  if (!idle && !holds_turn()) return;
  // Frames get lost with their links: whoever knows more says so.
  for (Voter& v : voters_) v.renewed = 0;
  send_all(wire::Ordered{topic_, state(), log_.tail(), wire::OrderWish::state}, fx);
  if (!lacking()) return;
  std::size_t best = me_;
  for (std::size_t i = 0; i < places_max; ++i)
    if (link(i) && (best == me_ || std::tie(voters_[i].epoch, voters_[i].end) >
                                       std::tie(voters_[best].epoch, voters_[best].end)))
      best = i;
  asked_at_ = {};
  want(now, best, fx);
}

// Those that have not answered yet.
void OrderVoter::ask_again(Effects& fx) {
  const auto ask = [&](const Votes& votes, const auto& question) {
    for (std::size_t i = 0; i < places_max; ++i)
      if (const LinkInfo* to = link(i); to && !votes[i]) send(to->id, Flow::control, question, fx);
  };
  if (const auto* asks = std::get_if<Canvassing>(&role_))
    ask(asks->votes, wire::Canvass{topic_, asks->attempt, log_.position()});
  if (const auto* stands = std::get_if<Standing>(&role_))
    ask(stands->votes, wire::Prepare{topic_, promised_, log_.position()});
}

OrderVoterView OrderVoter::view() const {
  OrderVoterView view;
  view.generation = generation_;
  view.round = promised_.round;
  view.turn = turn_;
  if (holder_ < places_max) view.holder = voters_[holder_].peer;
  view.end = end();
  view.commit = log_.committed();
  view.number = log_.number_at(log_.committed() + 1) - 1;
  if (const Seats* decided = configuration()) view.configuration = decided->number;
  const auto here = [&](const PeerId& peer) { return peer == self_.id || links_.find(peer); };
  const auto active = seats();
  if (active.empty()) {
    view.reachable = static_cast<std::size_t>(std::ranges::count_if(set_.voters(), here));
    view.needed = set_.quorum();
  } else {
    const Seats& last = active.back().seats;
    view.reachable = static_cast<std::size_t>(std::ranges::count_if(last.voters, here, &Seat::peer));
    view.needed = last.quorum();
  }
  if (const Seats* decided = configuration())
    for (const Seat& seat : decided->voters) {
      const bool seated = voters_[seat.place].peer == seat.peer && voters_[seat.place].life == seat.life;
      view.seated += seated && here(seat.peer) ? 1 : 0;
    }
  view.rotation = config_.rotation;
  if (waits_since_ != never) view.waits_since = waits_since_;
  view.forked = forked_;
  return view;
}

void OrderVoter::check_invariants() const {
  log_.check_invariants();
  BOATO_CHECK(log_.epoch() <= promised_);                                              // A7
  BOATO_CHECK(!holds_turn() || (following() && holder_ == me_) || BOATO_MUTANT(505));  // A3
  BOATO_CHECK(exposed_ == log_.committed() || BOATO_MUTANT(509));                      // A9
  BOATO_CHECK(news_taken_ <= news_.size());
}

}  // namespace boato
