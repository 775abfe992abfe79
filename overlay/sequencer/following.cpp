// SPDX-License-Identifier: Apache-2.0
// What a voter takes from others' logs, what it acknowledges, and what is decided by it.
#include "overlay/base/mutant.hpp"
#include "overlay/sequencer/order_voter.hpp"

#include <algorithm>
#include <functional>
#include <utility>

namespace boato {

// A later epoch stands: nothing of earlier ones is acknowledged any more, nor written.
void OrderVoter::adopt(Time now, const OrderEpoch& epoch) {
  BOATO_CHECK(epoch > promised_);
  promised_ = epoch;
  rounds_ = std::max(rounds_, epoch.round);
  turn_ = 0;
  holder_ = wire::no_holder;
  role_ = Following{};
  moved(now);
}

void OrderVoter::note(Time now, std::size_t voter, const wire::VoterState& s) {
  Voter& v = voters_[voter];
  if (s.life < v.life) return;  // of a process that has ended
  if (s.life > v.life) {
    const Incarnation process = v.process;
    const std::optional<PeerId> peer = v.peer;
    v = Voter{};
    v.peer = peer;
    v.life = s.life;
    v.process = process;
    v.answer = true;
    if (holder_ == voter) holder_ = wire::no_holder;  // A6: its turn died with it
  }
  v.heard = now;
  v.silent = false;
  if (holder_ == voter) doubts_since_ = never;
  stirred_ = true;
  rounds_ = std::max(rounds_, s.epoch.round);
  if (s.epoch > v.epoch) {
    v.epoch = s.epoch;
    v.end = s.end;
  } else if (s.epoch == v.epoch) {
    v.end = std::max(v.end, s.end);  // messages may overtake each other
  }
  if (s.epoch != promised_) return;
  if (s.turn > turn_) {
    bids_ = 0;
    turn_ = s.turn;
    // Our own: of a life before this one.
    holder_ = s.holder == me_ || s.holder >= places_max ? wire::no_holder : s.holder;
    role_ = Following{};  // whoever passed the turn on sees it at work; nobody else held one
    moved(now);
  } else if (s.turn == turn_ && s.holder == wire::no_holder && holder_ == voter) {
    holder_ = wire::no_holder;  // it has given up
    moved(now);
  }
  if (s.end > 0 && following()) decide(now, s.commit);
}

void OrderVoter::on(Time now, const LinkInfo& from, const wire::Order& m, Effects& fx) {
  const auto voter = voter_of(from, m.state.epoch, fx);
  if (!voter) return;
  const bool sound = sensible(m.log) && m.after <= lsn_max && reader_.read(m.entries) &&
                     std::ranges::all_of(reader_.entries(), [&](const Entry& e) { return e.epoch <= m.log; });
  if (!sound) return fx.refuse(DropReason::malformed, from.id, from.peer, topic_);
  // A1, accept: entries come from a log that is at least as late as ours. An older one may part from what a
  // majority has decided since; its holder must learn that it holds nothing any more.
  const bool old = m.log < log_.epoch() && !BOATO_MUTANT(501);
  if (m.log > promised_) adopt(now, m.log);
  note(now, *voter, m.state);
  if (m.log < promised_) voters_[*voter].answer = true;
  // Who stands, or holds the turn, is the only one to add to the log.
  const bool stands = std::holds_alternative<Standing>(role_);
  if (old || stands || (holds_turn() && m.after + reader_.entries().size() > log_.tail())) return;
  const std::uint64_t tail = log_.tail();
  const OrderLog::Taken taken = log_.take(m.after, m.chain, reader_.entries());
  place_voters();
  const std::size_t sender = place_of(from.peer).value_or(no_place);
  switch (taken) {
    case OrderLog::Taken::all:
      if (log_.tail() != tail) moved(now);
      agreed_ = {m.log, m.after + reader_.entries().size()};
      agreed_once_ = std::max(agreed_once_, agreed_.lsn);
      return decide(now, std::min(m.state.commit, agreed_.lsn));
    case OrderLog::Taken::other:
      // Two logs of one epoch have one beginning.
      if (m.log == log_.epoch() && !BOATO_MUTANT(501)) break;
      agreed_once_ = 0;
      return want(now, sender, fx);
    case OrderLog::Taken::gap: return want(now, sender, fx);
    case OrderLog::Taken::decided:
      // What the holder of an older epoch has written, and comes late: of the later log we may have only the
      // beginning, whose entries are older still.
      if (m.log < promised_ && !BOATO_MUTANT(521)) return;
      break;
    case OrderLog::Taken::broken: return fx.refuse(DropReason::malformed, from.id, from.peer, topic_);
    case OrderLog::Taken::fork: break;
  }
  forked_ = true;
}

void OrderVoter::on(Time now, const LinkInfo& from, const wire::OrderSnapshot& m, Effects& fx) {
  const auto voter = voter_of(from, m.state.epoch, fx);
  if (!voter) return;
  const auto state = read_state(m.snapshot);
  if (!state || !sensible(state->epoch) || state->epoch > m.state.epoch || state->lsn > lsn_max ||
      state->number > lsn_max)
    return fx.refuse(DropReason::malformed, from.id, from.peer, topic_);
  if (state->epoch > promised_) adopt(now, state->epoch);
  note(now, *voter, m.state);
  if (holds_turn() || std::holds_alternative<Standing>(role_)) return;
  // It has the entries, and stands at payload that nobody keeps. Disk: that comes, or word that it has
  // expired.
  const bool stands = !config_.disk && state->lsn > log_.whole() && state->lsn <= log_.tail() &&
                      log_.chain_at(state->lsn) == state->chain;
  if (stands) {
    decide(now, state->lsn);
    log_.give_up(state->lsn);
  } else if (log_.install(*state)) {
    exposed_ = taken_upto_ = state->lsn;
    state_changed_ = true;
    generation_ = state->seats.generation;
  } else {
    const bool same_log = state->lsn > log_.committed() ||
                          (state->lsn >= log_.base() && log_.chain_at(state->lsn) == state->chain);
    superseded_ = superseded_ || (!counts_ && !same_log && state->seats.generation != generation_);
    return;
  }
  begun_ = state->streams;
  moved(now);
  place_voters();
  want(now, place_of(from.peer).value_or(no_place), fx);
}

void OrderVoter::on(Time now, const LinkInfo& from, const wire::Ordered& m, Effects& fx) {
  if (m.wish == wire::OrderWish::entries) answer_stranger(now, from, m.from, fx);
  const auto voter = voter_of(from, m.state.epoch, fx);
  if (!voter) return;
  note(now, *voter, m.state);
  Voter& v = voters_[*voter];
  if (m.wish == wire::OrderWish::state) v.answer = true;
  if (m.wish != wire::OrderWish::entries || m.from >= log_.tail()) return;
  v.serve = true;
  v.sent = m.from;
}

// Asks for the entries that the log lacks: behind its end if it is of the latest epoch; else behind what that
// epoch's log was seen to have as well, at least what is decided. What was the same in an earlier epoch is
// likely to be so still, and a long log may take longer than an epoch lasts.
void OrderVoter::want(Time now, std::size_t from, Effects& fx) {
  const bool ends = following() && voters_[from].epoch <= promised_;
  const std::uint64_t agreed = agreed_.epoch == voters_[from].epoch ? agreed_.lsn : 0;
  const std::uint64_t likely = std::min(agreed_once_, std::max(voters_[from].end, std::uint64_t{1}) - 1);
  const std::uint64_t after =
      ends ? log_.tail() : std::max(log_.committed(), std::min(std::max(agreed, likely), log_.tail()));
  if (after == asked_from_ && now - asked_at_ < config_.again_after) return;
  asked_from_ = after;
  asked_at_ = now;
  if (const LinkInfo* to = link(from))
    send(to->id, Flow::control, wire::Ordered{topic_, state(), after, wire::OrderWish::entries}, fx);
}

// A2, acknowledge: only what is held with payload and without a hole, and only of the epoch that was promised
// last. Who has promised and not heard of that epoch's log has nothing to say: its own log may part from it.
std::uint64_t OrderVoter::end() const {
  if (!following() && !BOATO_MUTANT(512)) return 0;
  if (!config_.disk || BOATO_MUTANT(514)) return log_.whole();
  return promise_kept() ? std::min({log_.whole(), kept_tail_, log_.changed() - 1}) : 0;
}

std::span<const OrderLog::Seated> OrderVoter::seats() const { return log_.seats(log_.tail()); }

// A4, decide: the greatest entry of the epoch that stands which a majority has acknowledged in it, and all
// before it. Copies of entries of older epochs are not counted by themselves: a later log without them could
// still win (Raft, section 5.4.2, figure 8).
bool OrderVoter::settle(Time now) {
  if (!following()) return false;
  std::uint64_t upto = log_.tail();
  const auto active = seats();
  if (active.empty()) return false;
  for (const OrderLog::Seated& seated : counting(active)) {
    std::array<std::uint64_t, wire::voters_max> ends{};
    for (std::size_t i = 0; i < seated.seats.voters.size(); ++i) {
      const Seat& seat = seated.seats.voters[i];
      const Voter& v = voters_[seat.place];
      if (v.epoch == promised_ && (v.life == seat.life || BOATO_MUTANT(511))) ends[i] = v.end;
    }
    std::ranges::sort(ends, std::greater{});
    upto = std::min(upto, ends[seated.seats.quorum() - 1]);
  }
  if (upto <= log_.committed() || (log_.epoch_at(upto) != promised_ && !BOATO_MUTANT(504))) return false;
  decide(now, upto);
  return true;
}

// A9, expose: no number leaves the voters before it is decided. What only a holder has written may be void.
void OrderVoter::decide(Time now, std::uint64_t upto) {
  upto = std::min(upto, log_.tail());
  if (upto <= log_.committed()) return;
  expose(upto);
  log_.commit(upto);
  resigned_ = 0;
  moved(now);
}

void OrderVoter::expose(std::uint64_t upto) {
  for (; exposed_ < upto; ++exposed_) {
    const Entry e = log_.entry(exposed_ + 1);
    if (e.kind == EntryKind::found) generation_ = e.seats.generation;
    if (e.kind == EntryKind::found || e.kind == EntryKind::seats) seats_decided_ = true;
    if (e.kind == EntryKind::run) expose_run(exposed_ + 1);
    if (e.kind != EntryKind::seats || e.seats.generation <= generation_) continue;
    // Some members have ignored the runs of the lower generation, so all runs are announced again.
    generation_ = e.seats.generation;
    news_.clear();
    news_taken_ = 0;
    for (std::uint64_t lsn = log_.base() + 1; lsn <= exposed_; ++lsn) expose_run(lsn);
  }
}

void OrderVoter::expose_run(std::uint64_t lsn) {
  const Entry e = log_.entry(lsn);
  if (e.kind != EntryKind::run) return;
  const std::uint64_t number = log_.number_at(lsn);
  const auto count = static_cast<std::uint32_t>(log_.number_at(lsn + 1) - number);
  news_.push_back({generation_, lsn, number, e.stream, e.first, count});
}

void OrderVoter::taken(std::size_t n) {
  BOATO_CHECK(n <= committed().size());
  news_taken_ += n;
  taken_upto_ = committed().empty() ? exposed_ : committed().front().lsn - 1;
  if (n > 0 && !waiting()) waits_since_ = again_at_ = never;
  if (news_taken_ * 2 < news_.size()) return;
  news_.erase(news_.begin(), news_.begin() + static_cast<std::ptrdiff_t>(news_taken_));
  news_taken_ = 0;
}

// To all when there is something new to say; else to those who asked. Where the holder and one more are a
// majority, the others hear it a little later: with the holder's word and their own they know already that an
// entry is decided.
void OrderVoter::say(Time now, Effects& fx) {
  const wire::Ordered m{topic_, state(), log_.tail(), wire::OrderWish::nothing};
  const bool turns = m.state.epoch != said_epoch_ || m.state.holder != said_holder_;
  const bool news = turns || m.state.end != said_end_;
  const auto active = seats();
  const bool pair = active.size() == 1 && active.front().seats.quorum() <= 2 && link(holder_);
  if (news && pair && !turns && !BOATO_MUTANT(519))
    aside_at_ = std::min(aside_at_, now + config_.again_after);
  const bool all = (news && !pair) || turns || aside_at_ <= now;
  if (all) aside_at_ = never;
  std::array<LinkId, places_max> to{};
  std::size_t count = 0;
  for (std::size_t i = 0; i < places_max; ++i) {
    if (!voters_[i].peer) continue;
    const bool owed = std::exchange(voters_[i].answer, false);
    const bool due = owed || (i == holder_ ? news : all);
    if (i == me_ || std::exchange(voters_[i].told, false) || !due) continue;
    if (const LinkInfo* l = link(i)) to[count++] = l->id;
  }
  send(std::span{to}.first(count), Flow::control, m, fx);
  said_epoch_ = m.state.epoch;
  said_end_ = m.state.end;
  said_holder_ = m.state.holder;
}

}  // namespace boato
