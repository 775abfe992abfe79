// SPDX-License-Identifier: Apache-2.0
#include "overlay/sequencer/order_log.hpp"

#include "overlay/base/bytes.hpp"
#include "overlay/base/check.hpp"
#include "overlay/base/identity_mutants.hpp"
#include "overlay/base/mix.hpp"
#include "overlay/base/mutant.hpp"

#include <algorithm>
#include <iterator>
#include <utility>

namespace boato {

std::uint64_t chained(std::uint64_t chain, const Entry& e) {
  const auto add = [&](std::uint64_t x) { chain = mix(chain ^ x) + x; };
  add(static_cast<std::uint64_t>(e.kind) | std::uint64_t{e.epoch.voter} << 8 | std::uint64_t{e.count} << 16);
  add(e.epoch.round);
  add(e.epoch.incarnation.raw());
  if (e.kind == EntryKind::run) {
    const std::byte* key = view(e.stream.publisher).data();
    for (std::size_t i = 0; i < 32; i += 8) add(get_be<std::uint64_t>(key + i));
    add(e.stream.incarnation.raw());
    add(e.first.raw());
    if (e.only_as != 0) add(e.only_as);
    if (e.group.count != 0) {
      add(e.group.producer.id);
      add(e.group.producer.epoch);
      add(e.group.producer.sequence);
    }
  } else if (e.kind != EntryKind::start) {
    add(e.seats.generation);
    add(e.seats.number);
    for (const Seat& seat : e.seats.voters) {
      add(seat.place);
      const std::byte* peer = view(seat.peer).data();
      for (std::size_t i = 0; i < 32; i += 8) add(get_be<std::uint64_t>(peer + i));
      add(seat.life.raw());
    }
  }
  return chain;
}

template <class F>
void OrderLog::change(Named& named, F&& f) {
  Stream& stream = named.second;
  const bool before = waits(stream);
  f(stream);
  const bool after = waits(stream);
  if (before && !after) --pending_;
  if (after && !before) ++pending_;
  if (after && !std::exchange(stream.queued, true)) queue_.push_back(&named);
}

bool OrderLog::hold(const StreamKey& key, Seq first, Seq upto, std::span<const wire::Condition> conditions) {
  auto at = streams_.find(key);
  if (at == streams_.end()) {
    if (crowded() && is_over(key)) return true;
    if (streams_.size() >= 2 * capacity_) return false;
    at = streams_.emplace(key, Stream{std::max(first, Seq{1}), {}, {}}).first;
  }
  if (upto <= at->second.held) return true;
  change(*at, [&](Stream& s) {
    s.barred = !may_number(key);
    for (const wire::Condition& c : conditions)
      if (c.seq > std::max(s.held, s.numbered) && c.seq <= upto) s.conditions.push_back(c);
    s.held = upto;
  });
  advance();
  return true;
}

// A publisher's older streams go first, because it published their events earlier.
OrderLog::Named& OrderLog::oldest_waiting(Named& named) {
  if (named.second.known() || !waits(named.second)) return named;
  auto at = streams_.lower_bound({named.first.publisher, {}});
  while (!waits(at->second)) ++at;
  return *at;
}

void OrderLog::number_pending(const OrderEpoch& epoch, std::uint64_t entries, std::uint32_t run_max) {
  while (pending_ > 0 && entries > 0) {
    Named& named = oldest_waiting(*queue_.front());
    Stream& s = named.second;
    if (&named == queue_.front()) {
      queue_.pop_front();
      s.queued = false;
    }
    if (!waits(s)) continue;
    Entry e;
    e.epoch = epoch;
    e.stream = named.first;
    e.first = s.numbered == Seq{} ? s.begin : next(s.numbered);
    e.count = static_cast<std::uint32_t>(std::min<std::uint64_t>(run_max, s.held.raw() - e.first.raw() + 1));
    if (!s.conditions.empty()) {  // such an event is an entry of its own
      const wire::Condition next = s.conditions.front();
      if (next.seq == e.first) {
        e.count = std::max(next.group.count, 1U);
        e.group = next.group;
        // 516: judged here and now, by what is decided
        e.only_as = BOATO_MUTANT(516) && next.only_as == number_at(commit_ + 1) ? 0 : next.only_as;
        if (resolver_ && e.only_as != 0) e.only_as = resolver_(e.stream, next);
      } else if (next.seq.raw() - e.first.raw() < e.count) {
        e.count = static_cast<std::uint32_t>(next.seq.raw() - e.first.raw());
      }
    }
    append(e);
    --entries;
    if (waits(s) && !std::exchange(s.queued, true)) queue_.push_back(&named);  // the others first
  }
}

bool OrderLog::Stream::awaits_group() const {
  if (conditions.empty()) return false;
  const wire::Condition& first = conditions.front();
  return first.seq == (numbered == Seq{} ? begin : next(numbered)) &&
         first.seq.raw() + first.group.count > held.raw() + 1;
}

void OrderLog::Stream::reach(Seq last) {
  numbered = last;
  std::size_t done = 0;
  while (done < conditions.size() && conditions[done].seq <= last) ++done;
  conditions.erase(conditions.begin(), conditions.begin() + static_cast<std::ptrdiff_t>(done));
}

Seq OrderLog::numbered(const StreamKey& stream) const {
  const auto at = streams_.find(stream);
  return at == streams_.end() ? Seq{} : at->second.numbered;
}

const OrderLog::Slot& OrderLog::slot(std::uint64_t lsn) const {
  BOATO_CHECK(lsn > base() && lsn <= tail());
  return slots_[static_cast<std::size_t>(lsn - base() - 1)];
}
OrderEpoch OrderLog::epoch_at(std::uint64_t lsn) const {
  return lsn == base() ? base_.epoch : slot(lsn).epoch;
}
std::uint64_t OrderLog::chain_at(std::uint64_t lsn) const {
  return lsn == base() ? base_.chain : slot(lsn).chain;
}

Entry OrderLog::entry(std::uint64_t lsn) const {
  const Slot& s = slot(lsn);
  Entry e{s.kind, s.epoch, {}, s.first, s.count, {}, s.only_as, s.group};
  if (s.stream) e.stream = s.stream->first;
  for (const Seated& seated : seats_)
    if (seated.lsn == lsn) e.seats = seated.seats;
  return e;
}

// Whether a log that ends like ours can go on with it.
bool OrderLog::follows(const Entry& e) const {
  if (e.epoch < epoch()) return false;
  const bool begins = e.kind == EntryKind::start || e.kind == EntryKind::found;
  if (begins != (e.epoch != epoch())) return false;
  if (e.kind != EntryKind::run) return e.count == 0;
  if (e.count == 0 || e.first == Seq{} || e.first.raw() > (std::uint64_t{1} << 62)) return false;
  if (e.only_as != 0 && (e.count != 1 || e.group.count != 0)) return false;
  const auto at = streams_.find(e.stream);
  if (at != streams_.end() && at->second.known()) return e.first == next(at->second.numbered);
  return streams_.size() < 4 * capacity_;  // no honest holder makes more
}

void OrderLog::append(const Entry& e) {
  BOATO_CHECK(follows(e));
  Slot s{e.epoch,   e.kind, e.count, nullptr, e.first, {}, next_number_, chained(chain_at(tail()), e),
         e.only_as, e.group};
  if (e.kind == EntryKind::run) {
    // A run of a stream that is not known here yet: its payload comes, or the entry never counts as held.
    const auto at = streams_.emplace(e.stream, Stream{e.first, {}, {}}).first;
    s.stream = &*at;
    at->second.named_at = tail() + 1;
    s.before = at->second.numbered;
    change(*at, [&](Stream& stream) { stream.reach(Seq{e.first.raw() + e.count - 1}); });
    s.refused = (e.only_as != 0 && e.only_as != s.number) ||
                (e.group.producer.id != 0 && !producers_.admit(tail() + 1, e.group.producer));
    next_number_ += s.numbers();
  }
  slots_.push_back(s);
  if (s.stream && s.before == Seq{} && (limits_starts_ || !floors_.empty())) look_again(e.stream.publisher);
  changed_ = std::min(changed_, tail());
  if (e.kind == EntryKind::found || e.kind == EntryKind::seats) {
    seats_.push_back({tail(), e.seats, e.kind == EntryKind::found});
    ++seatings_;
  }
  advance();
}

void OrderLog::cut(std::uint64_t from) {
  BOATO_CHECK(from > commit_);
  std::vector<PeerId> opened;  // publishers with a start less than before
  while (tail() >= from) {
    const Slot& s = slots_.back();
    if (s.stream)
      change(*s.stream, [&](Stream& stream) {
        stream.numbered = s.before;
        // A resolved number is valid only behind the entries that its leader saw.
        const bool may_be_resolved = resolver_ && s.only_as != 0 && !s.refused;
        if (s.only_as != 0 || s.group.count != 0)
          stream.conditions.insert(stream.conditions.begin(),
                                   {s.first, may_be_resolved ? UINT64_MAX : s.only_as, s.group});
      });
    if (s.stream && s.before == Seq{}) opened.push_back(s.stream->first.publisher);
    next_number_ = s.number;
    slots_.erase(slots_.size() - 1);
  }
  producers_.cut(from);
  for (const PeerId& publisher : opened) look_again(publisher);
  for (; !seats_.empty() && seats_.back().lsn >= from; ++seatings_) seats_.pop_back();
  changed_ = std::min(changed_, from);
  whole_ = std::min(whole_, from - 1);
}

bool OrderLog::is_over(const StreamKey& key) const {
  const auto floor = floors_.find(key.publisher);
  return floor != floors_.end() && key.incarnation < floor->second && numbered(key) == Seq{};
}

bool OrderLog::may_number(const StreamKey& key) const {
  std::size_t later = 0;
  for (auto at = streams_.upper_bound(key); (limits_starts_ || BOATO_MUTANT(mutant::starts_stay_limited)) &&
                                            at != streams_.end() && at->first.publisher == key.publisher;
       ++at)
    if (at->second.known() && ++later == starts_max_) return false;
  return !is_over(key);
}

void OrderLog::limit_starts(bool is_limited) {
  limits_starts_ = is_limited;
  for (Named& named : streams_) change(named, [&](Stream& s) { s.barred = !may_number(named.first); });
}

void OrderLog::look_again(const PeerId& publisher) {
  for (auto at = streams_.lower_bound({publisher, {}});
       at != streams_.end() && at->first.publisher == publisher; ++at)
    change(*at, [&](Stream& s) { s.barred = !may_number(at->first); });
}

// Rule A2's other half: an entry is held only with its payload.
void OrderLog::advance() {
  while (whole_ < tail()) {
    const Slot& s = slot(whole_ + 1);
    if (s.stream && s.stream->second.held < s.last() && !BOATO_MUTANT(503)) return;
    ++whole_;
  }
}

OrderLog::Taken OrderLog::take(std::uint64_t after, std::uint64_t chain, std::span<const Entry> entries) {
  if (after > tail()) return Taken::gap;
  if (after >= base() && chain_at(after) != chain && !BOATO_MUTANT(502)) return Taken::other;
  std::uint64_t lsn = after;
  for (const Entry& e : entries) {
    ++lsn;
    chain = chained(chain, e);
    if (lsn < base()) continue;
    if (lsn <= tail()) {
      if (chain_at(lsn) == chain) continue;
      if (epoch_at(lsn) == e.epoch) return Taken::fork;
      if (lsn <= commit_) return Taken::decided;
      cut(lsn);
    }
    if (!follows(e)) return Taken::broken;
    append(e);
  }
  return Taken::all;
}

bool OrderLog::install(const LogState& state) {
  if (state.lsn <= commit_) return false;
  if (state.lsn <= tail() && chain_at(state.lsn) == state.chain) return false;
  cut(commit_ + 1);  // it parts from what is decided, or ends before it
  slots_.clear();
  base_ = state;
  base_.streams.clear();
  base_.producers.clear();
  producers_.install(state.producers);
  base_.floors.clear();
  for (const auto& [publisher, floor] : state.floors)
    floors_[publisher] = std::max(floors_[publisher], floor);
  for (Named& named : streams_)
    change(named, [](Stream& stream) {
      stream.numbered = {};
      stream.named_at = 0;
    });
  for (const auto& [key, last] : state.streams)
    change(*streams_.emplace(key, Stream{next(last), {}, {}}).first,
           [&](Stream& stream) { stream.reach(last); });
  // The state does not say whether a stream below its horizon has had numbers.
  horizon_ = std::max(horizon_, state.horizon);
  if (horizon_ > Incarnation{})
    erase_streams([&](const Named& n) { return !n.second.known() && n.first.incarnation <= horizon_; });
  limit_starts(limits_starts_);
  seats_.assign(1, Seated{state.lsn, state.seats, true});
  ++seatings_;
  next_number_ = state.number;
  commit_ = whole_ = state.lsn;
  changed_ = state.lsn + 1;
  return true;
}

bool OrderLog::commit(std::uint64_t upto) {
  upto = std::min(upto, tail());
  if (upto <= commit_) return false;
  commit_ = upto;
  return true;
}

std::span<const OrderLog::Seated> OrderLog::seats(std::uint64_t upto) const {
  std::size_t first = 0, end = 0;
  for (; end < seats_.size() && seats_[end].lsn <= upto; ++end)
    if (seats_[end].founds || seats_[end].lsn <= commit_) first = end;
  return std::span{seats_}.subspan(first, end - first);
}

void OrderLog::give_up(std::uint64_t lsn) {
  BOATO_CHECK(lsn <= commit_);
  for (; whole_ < lsn; ++whole_)
    if (const Slot& s = slot(whole_ + 1); s.stream && s.last() > s.stream->second.held)
      s.stream->second.gone = std::max(s.stream->second.gone, s.last());
  advance();
}

void OrderLog::let_go(const StreamKey& stream, Seq upto) {
  if (const auto at = streams_.find(stream); at != streams_.end())
    at->second.gone = std::max(at->second.gone, upto);
}

bool OrderLog::has_pending_payload() const {
  for (std::size_t i = 0; i < queue_.size(); ++i)
    if (const Stream& s = queue_[i]->second; waits(s) && s.held > s.gone) return true;
  return false;
}

bool OrderLog::gone(std::uint64_t lsn) const {
  if (lsn <= base()) return true;
  const Slot& s = slot(lsn);
  return s.stream && s.last() <= s.stream->second.gone;
}

void OrderLog::trim(std::uint64_t entries) {
  // What lacks payload here stays: it is what the voter asks for.
  const std::uint64_t upto = std::min(commit_, whole_);
  if (tail() - base() <= entries || upto <= base()) return;
  const auto drop = static_cast<std::size_t>(std::min(upto - base(), tail() - base() - entries));
  const Slot& last = slots_[drop - 1];
  base_.lsn += drop;
  base_.chain = last.chain;
  base_.epoch = last.epoch;
  slots_.drop_front(drop);
  producers_.trim(base());
  while (seats_.size() > 1 && seats_[1].lsn <= base()) seats_.erase(seats_.begin());
}

void OrderLog::erase_streams(const std::function<bool(const Named&)>& unwanted) {
  for (std::size_t left = queue_.size(); left > 0; --left) {
    Named* named = queue_.front();
    queue_.pop_front();
    if (!unwanted(*named)) queue_.push_back(named);
  }
  std::erase_if(streams_, [&](const Named& named) {
    if (!unwanted(named)) return false;
    pending_ -= waits(named.second) ? 1U : 0U;
    return true;
  });
}

// Under the limit on starts a publisher goes as a whole, so that its streams can still be counted.
void OrderLog::retire(const std::function<bool(const StreamKey&)>& finished) {
  const auto may_go = [&](const Named& named) {
    return named.second.named_at <= base() && !waits(named.second) && finished(named.first);
  };
  std::vector<StreamKey> retired;  // sorted
  for (auto first = streams_.begin(); first != streams_.end();) {
    const auto end = std::find_if(std::next(first), streams_.end(), [&](const Named& named) {
      return !limits_starts_ || named.first.publisher != first->first.publisher;
    });
    if (std::all_of(first, end, may_go)) {
      for (; first != end; ++first) retired.push_back(first->first);
      horizon_ = std::max(horizon_, retired.back().incarnation);
    }
    first = end;
  }
  erase_streams([&](const Named& named) { return std::ranges::binary_search(retired, named.first); });
}

LogState OrderLog::state(std::uint64_t lsn) const {
  BOATO_CHECK(lsn >= base() && lsn <= commit_);
  LogState state{lsn, chain_at(lsn), epoch_at(lsn),          number_at(lsn + 1), {},
                 {},  horizon_,      producers_.rows_at(lsn)};
  for (const Seated& seated : seats_)
    if (seated.lsn <= lsn) state.seats = seated.seats;
  std::map<const Named*, Seq> later;  // what each stream had before its first entry behind `lsn`
  for (std::uint64_t at = tail(); at > lsn; --at)
    if (const Slot& s = slot(at); s.stream) later[s.stream] = s.before;
  for (const Named& named : streams_) {
    const auto at = later.find(&named);
    const Seq last = at == later.end() ? named.second.numbered : at->second;
    if (last != Seq{}) state.streams.emplace_back(named.first, last);
  }
  for (const auto& [publisher, floor] : floors_) state.floors.push_back({publisher, floor});
  return state;
}

Seq OrderLog::decided(const StreamKey& stream) const {
  const auto at = streams_.find(stream);
  if (at == streams_.end()) return {};
  for (std::uint64_t lsn = std::max(commit_, base()) + 1; lsn <= tail(); ++lsn)
    if (const Slot& s = slot(lsn); s.stream == &*at) return s.before;
  return at->second.numbered;
}

void OrderLog::check_invariants() const {
  BOATO_CHECK(base() <= commit_ && commit_ <= tail());
  BOATO_CHECK(base() <= whole_ && whole_ <= tail());
  std::size_t pending = 0;
  for (const auto& [key, s] : streams_) {
    pending += waits(s) ? 1 : 0;
    BOATO_CHECK(s.conditions.empty() || s.conditions.front().seq > s.numbered);
  }
  BOATO_CHECK(pending == pending_);
  for (std::size_t i = 1; i < seats_.size(); ++i) BOATO_CHECK(seats_[i - 1].lsn < seats_[i].lsn);
  // Entries come behind the last one only, so the numbers are dense if the next one is right every time.
  BOATO_CHECK(slots_.empty() || next_number_ == slots_.back().number + slots_.back().numbers());
}

}  // namespace boato
