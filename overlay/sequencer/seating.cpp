// SPDX-License-Identifier: Apache-2.0
// Who the voters are. The log says it: an entry seats a voter that has lost what it remembered, or others
// instead of some. Until that entry is decided both configurations must agree to everything; from then on the
// former one decides nothing any more, for a majority of it knows that.
#include "overlay/base/check.hpp"
#include "overlay/base/mutant.hpp"
#include "overlay/sequencer/order_voter.hpp"
#include "overlay/wire/configuration_number.hpp"

#include <algorithm>
#include <chrono>
#include <ranges>
#include <utility>

namespace boato {
namespace {

constexpr Duration wish_for = std::chrono::seconds{5};
constexpr std::uint64_t generation_step_max = std::uint64_t{1} << 24;

}  // namespace

std::optional<std::size_t> OrderVoter::place_of(const PeerId& peer) const {
  for (std::size_t i = 0; i < places_max; ++i)
    if (voters_[i].peer == peer) return i;
  return std::nullopt;
}

bool OrderVoter::sits(std::size_t place) const {
  return std::ranges::any_of(seats(), [&](const OrderLog::Seated& seated) {
    return std::ranges::find(seated.seats.voters, place, &Seat::place) != seated.seats.voters.end();
  });
}

// Of two configurations both must agree. 530: the next one decides alone as soon as it is written, 531: the
// former one does until the other is decided.
std::span<const OrderLog::Seated> OrderVoter::counting(std::span<const OrderLog::Seated> active) {
  if (active.size() > 1 && BOATO_MUTANT(530)) return active.last(1);
  if (active.size() > 1 && BOATO_MUTANT(531)) return active.first(1);
  return active;
}

bool OrderVoter::alone() const {
  const auto active = seats();
  return counts_ &&
         (active.empty() ? set_.size() == 1 : active.size() == 1 && active.front().seats.voters.size() == 1);
}

const Seats* OrderVoter::configuration() const {
  const auto decided = log_.seats(log_.committed());
  return decided.empty() ? nullptr : &decided.back().seats;
}

bool OrderVoter::seated() const {
  const Seats* decided = configuration();
  return decided && std::ranges::any_of(decided->voters, [&](const Seat& seat) {
           return seat.peer == self_.id && seat.life == life_;
         });
}

// Those who sit in the log's seats; before there is a log, those who may found it; and who is to be seated.
// Newcomers get places that nobody had lately: a place of an epoch has one writer.
void OrderVoter::place_voters() {
  const auto active = seats();
  if (const Seats* decided = configuration(); wish_ && decided && decided->number >= wish_->number) {
    wish_.reset();
    unplaced_ = true;
  }
  const std::pair placed{log_.seatings(), active.size()};
  if (!std::exchange(unplaced_, false) && placed == placed_) return;
  placed_ = placed;
  std::array<std::optional<PeerId>, places_max> sits;
  for (const OrderLog::Seated& seated : active)
    for (const Seat& seat : seated.seats.voters) sits[seat.place] = seat.peer;
  if (active.empty())
    for (std::size_t i = 0; i < set_.size(); ++i) sits[i] = set_.voters()[i];
  if (wish_ && active.size() == 1)
    for (const PeerId& peer : wish_->voters.voters()) {
      if (std::ranges::find(sits, peer) != sits.end()) continue;
      std::size_t place = wish_->number % places_max;
      while (sits[place]) place = (place + 1) % places_max;
      sits[place] = peer;
    }

  const auto before = voters_;
  const std::size_t me = me_;
  bool moves = false;
  for (std::size_t i = 0; i < places_max; ++i) {
    if (before[i].peer == sits[i]) continue;
    voters_[i] = Voter{};
    voters_[i].peer = sits[i];
    if (!sits[i]) continue;
    const auto at = std::ranges::find(before, sits[i], &Voter::peer);
    moves = moves || at != before.end();
    if (at != before.end()) {
      voters_[i] = *at;
    } else if (const LinkInfo* link = links_.find(*sits[i])) {
      voters_[i].process = link->incarnation;
      voters_[i].answer = true;
    }
  }
  const auto own = place_of(self_.id);
  me_ = own.value_or(no_place);
  voters_[me_].life = life_;
  if (holder_ < places_max && voters_[holder_].peer != before[holder_].peer) {
    const auto holder = before[holder_].peer ? place_of(*before[holder_].peer) : std::nullopt;
    holder_ = static_cast<std::uint8_t>(holder.value_or(wire::no_holder));
  }
  const auto sits_there = [&](const OrderLog::Seated& seated) { return seated.seats.has(self_.id); };
  counts_ = active.empty() ? set_.has(self_.id) : std::ranges::any_of(active, sits_there);
  if (wish_ && wish_->decided && !wish_->voters.has(self_.id)) counts_ = false;
  const bool bids = std::holds_alternative<Canvassing>(role_) || std::holds_alternative<Standing>(role_);
  if (!counts_ || (bids && (moves || me != me_))) {
    role_ = Following{};
    if (holder_ == me_) holder_ = wire::no_holder;
  }
}

void OrderVoter::appoint(Time now, std::uint64_t number, const wire::ReplicaSet& voters, bool decided) {
  if (decided && number > number_ && log_.tail() == 0) {
    set_ = voters;
    number_ = number;
    unplaced_ = true;
  }
  const Seats* present = configuration();
  if (present && number <= present->number) return;
  if (wish_ && wish_->decided && number <= wish_->number) return;
  if (!wish_ || wish_->number != number || wish_->voters != voters || wish_->decided != decided) {
    unplaced_ = true;
    moved(now);
  }
  wish_ = Wish{number, voters, decided, decided ? never : now + wish_for};
  stirred_ = true;
}

// It has all that is decided, with payload.
bool OrderVoter::up_to_date(std::size_t place) const {
  const Voter& v = voters_[place];
  return (!v.silent || BOATO_MUTANT(518)) && v.epoch == promised_ && v.end >= log_.committed();
}

// Also what is not decided yet. From then on it is as good as any other, so all may lose one more.
bool OrderVoter::has_all(std::size_t place) const {
  return up_to_date(place) && voters_[place].end >= log_.tail();
}

// It is linked, and came back without its memory or is to be a voter.
bool OrderVoter::waits_for_seat(std::size_t place) const {
  const Voter& v = voters_[place];
  const auto active = seats();
  if (place == me_ || !v.peer || active.size() != 1) return false;
  const std::vector<Seat>& sitting = active.front().seats.voters;
  const auto seat = std::ranges::find(sitting, place, &Seat::place);
  const bool newcomer = seat != sitting.end() ? seat->life < v.life : wish_ && wish_->voters.has(*v.peer);
  return newcomer && link(place);
}

// Somebody lacks only what is on its way: numbering waits until it has that, for two round trips at most.
bool OrderVoter::makes_room(Time now) {
  const auto near = [&](std::size_t i) {
    const Voter& v = voters_[i];
    return v.epoch == promised_ && v.end > 0 && v.end < log_.tail() &&
           v.end + config_.seat_entries >= log_.tail() && waits_for_seat(i);
  };
  if (std::ranges::none_of(std::views::iota(std::size_t{0}, places_max), near)) {
    room_until_ = never;
    return false;
  }
  if (room_until_ == never && now >= no_room_until_) {
    room_until_ = now + patience() - config_.suspect_after + config_.again_after;
    no_room_until_ = room_until_ + config_.again_max;
  }
  return room_until_ != never && now < room_until_;
}

// A voter that counts for nothing until the holder, or the next one, has seated it.
bool OrderVoter::unseated() const {
  const Seats* decided = configuration();
  if (!decided) return false;
  return wish_ || std::ranges::any_of(decided->voters, [&](const Seat& seat) {
           return (seat.place == me_ || link(seat.place)) && voters_[seat.place].life > seat.life;
         });
}

// One that has lost what it remembered counts again.
std::optional<Seats> OrderVoter::reseated(const Seats& present) const {
  for (std::size_t i = 0; i < present.voters.size(); ++i) {
    const Seat& seat = present.voters[i];
    if (voters_[seat.place].life <= seat.life || !has_all(seat.place)) continue;
    Seats next = present;
    next.voters[i].life = voters_[seat.place].life;
    return next;
  }
  return std::nullopt;
}

// A new log takes its generation from its voters' clocks, so members may know a higher one of a lost log.
// The random step keeps two logs that pass the same generation apart.
std::optional<Seats> OrderVoter::raised(const Seats& present) {
  if (known_generation_ <= present.generation || wire::is_of_later_lineage(known_generation_, present.number))
    return std::nullopt;
  Seats next = present;
  next.generation = known_generation_ + 1 + rng_.below(generation_step_max);
  return next;
}

// A holder that has slept believes that everybody is there who was there before. What has happened meanwhile
// reaches it in the moments after: 533, it does not wait for that.
bool OrderVoter::awake(Time now) {
  if (now - looked_at_ > 2 * config_.again_after) awake_since_ = now;
  looked_at_ = now;
  if (now - awake_since_ >= config_.again_after || BOATO_MUTANT(533)) return true;
  look_again_at_ = awake_since_ + config_.again_after;
  return false;
}

// Others are the voters: when the newcomers have the log, and enough of all are there to go on at once,
// though one more may have died and nobody has noticed.
std::optional<Seats> OrderVoter::appointed(Time now, const Seats& present) {
  if (!wish_ || wish_->number <= present.number || !awake(now)) return std::nullopt;
  if (!wish_->decided && wish_->number != present.number + 1) return std::nullopt;
  Seats next{present.generation, wish_->number, {}};
  std::size_t ready = 0;
  for (std::size_t i = 0; i < places_max; ++i) {
    const Voter& v = voters_[i];
    if (!v.peer || !wish_->voters.has(*v.peer)) continue;
    const auto seat = std::ranges::find(present.voters, i, &Seat::place);
    const bool newcomer = seat == present.voters.end();
    const bool there =
        (i == me_ || link(i)) && (newcomer ? has_all(i) : up_to_date(i) && seat->life == v.life);
    if (newcomer && !there && !BOATO_MUTANT(532)) return std::nullopt;  // 532: seats whoever is named
    ready += there || BOATO_MUTANT(532) ? 1 : 0;
    next.voters.push_back({static_cast<std::uint8_t>(i), *v.peer, newcomer ? v.life : seat->life});
  }
  if (next.voters.size() != wish_->voters.size()) return std::nullopt;
  if (ready < std::min(next.voters.size(), next.quorum() + 1)) return std::nullopt;
  return next;
}

// One change at a time, and only after this epoch has decided something (Ongaro 2015, the bug of changes by
// single servers).
void OrderVoter::seat(Time now) {
  if (wish_ && wish_->until <= now) {
    wish_.reset();
    unplaced_ = true;
  }
  if (!holds_turn() || log_.epoch_at(log_.committed()) != promised_) return;
  const auto active = seats();
  if (active.size() != 1) return;
  auto next = raised(active.front().seats);
  if (!next) next = reseated(active.front().seats);
  if (!next) next = appointed(now, active.front().seats);
  if (!next) return;
  Entry e{EntryKind::seats, promised_, {}, {}, 0, {}};
  e.seats = std::move(*next);
  log_.append(e);
  place_voters();
  moved(now);
}

}  // namespace boato
