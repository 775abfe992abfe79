// SPDX-License-Identifier: Apache-2.0
#include "overlay/roster/roster.hpp"

#include "overlay/base/check.hpp"
#include "overlay/base/mutant.hpp"
#include "overlay/wire/records.hpp"

#include <algorithm>
#include <ranges>
#include <utility>

namespace boato {
namespace {

constexpr auto ring_before = [](const RingMember& a, const RingMember& b) {
  return a.place != b.place ? a.place < b.place : a.record->id < b.record->id;
};

// Index of the first member at or behind `peer`; *found tells whether it is `peer`.
std::size_t locate(std::span<const RingMember> ring, const PeerId& peer, bool* found) {
  const std::uint64_t place = ring_place(peer);
  std::size_t at = rank_of(ring, place);
  *found = false;
  for (; at < ring.size() && ring[at].place == place; ++at) {
    *found = ring[at].record->id == peer;
    if (*found || peer < ring[at].record->id) break;
  }
  return at;
}

// Those of `sorted` that are in the ring; each of the others moves once.
void erase(std::vector<RingMember>& ring, std::span<const MemberRecord* const> sorted) {
  auto from = ring.begin(), to = ring.begin();
  const auto keep_until = [&](auto end) { to = to == from ? end : std::move(from, end, to); };
  for (const MemberRecord* record : sorted) {
    auto at = std::ranges::lower_bound(from, ring.end(), ring_place(record->id), {}, &RingMember::place);
    while (at != ring.end() && at->record != record && at->place == ring_place(record->id)) ++at;
    if (at == ring.end() || at->record != record) continue;
    keep_until(at);
    from = at + 1;
  }
  keep_until(ring.end());
  ring.erase(to, ring.end());
}

bool leaving(const MemberRecord& record) { return (record.flags & wire::flag_leaving) != 0; }

// Equal versions with other bytes are a fault of their maker; the greater hash wins, so that all agree.
bool newer(const MemberRecord& a, const MemberRecord& b) {
  if (BOATO_MUTANT(141)) return true;                   // whatever comes last wins
  if (BOATO_MUTANT(147)) return a.version > b.version;  // an earlier incarnation counts as well
  return a.entry_version() != b.entry_version() ? a.entry_version() > b.entry_version() : a.hash > b.hash;
}

RingMember member_of(const MemberRecord* record) { return {ring_place(record->id), record}; }

}  // namespace

Roster::Roster(RecordPool& pool, const RosterConfig& config) : pool_{pool}, config_{config} {}

Roster::~Roster() {
  for (const RingMember& m : all()) pool_.drop(m.record);
  for (const Suspect& s : suspects()) drop(s.accusers);
  for (const Gone& g : gone()) {
    pool_.drop(g.last);
    drop(g.accusers);
  }
}

const MemberRecord* Roster::find(const PeerId& peer) const {
  bool found = false;
  const std::size_t at = locate(all(), peer, &found);
  return found ? all()[at].record : nullptr;
}

Neighbours Roster::neighbours(const PeerId& peer) const {
  Neighbours result;
  nearest(peer, Side::before, std::span{&result.before, 1});
  nearest(peer, Side::after, std::span{&result.after, 1});
  return result;
}

std::size_t Roster::nearest(const PeerId& peer, Side side, std::span<const MemberRecord*> out) const {
  const auto ring = routers();
  bool found = false;
  const std::size_t at = locate(ring, peer, &found);
  std::size_t count = 0;
  for (std::size_t i = 0; i < ring.size() && count < out.size(); ++i) {
    const std::size_t step = side == Side::after ? at + i : at + ring.size() - 1 - i;
    const MemberRecord* record = ring[step % ring.size()].record;
    if (record->id != peer && !suspected(record->id)) out[count++] = record;
  }
  return count;
}

const MemberRecord* Roster::random(Rng& rng, const PeerId& except) const {
  bool found = false;
  const std::size_t skip = locate(routers(), except, &found);
  const std::size_t count = routers().size() - (found ? 1 : 0);
  if (count == 0) return nullptr;
  std::size_t i = rng.index(count);
  if (found && i >= skip) ++i;
  return routers()[i].record;
}

const Roster::Split& Roster::split() const {
  if (std::exchange(split_.revision, revision_) == revision_) return split_;
  split_.routers.clear();
  split_.leaves.clear();
  split_.listeners.clear();
  std::ranges::copy_if(all(), std::back_inserter(split_.listeners),
                       [this](const RingMember& member) { return listens(*member.record); });
  for (const RingMember& member : all())
    if (!is_leaf(*member.record))
      split_.routers.push_back(member);
    else if (gets_events(*member.record))
      split_.leaves.push_back(member);
  return split_;
}

Merge Roster::merge_one(Time now, const MemberRecord* record) {
  bool found = false;
  const std::size_t at = locate(all(), record->id, &found);
  if (found) {
    const MemberRecord* known = all()[at].record;
    if (known == record || !newer(*record, *known)) return Merge::older;
    if (suspected(record->id)) note_correction();
    clear_suspicion(record->id);
    if (leaving(*record) && !BOATO_MUTANT(150)) {  // 150: a goodbye is one more entry
      pool_.keep(record);
      take_out(std::span{&known, 1});
      bury(now, record, {});
      return Merge::left;
    }
    replace(known, record);
    return Merge::updated;
  }
  const auto twin = std::ranges::find_if(added_, [&, place = ring_place(record->id)](const RingMember& m) {
    return m.place == place && m.record->id == record->id;
  });
  if (twin != added_.end()) {
    if (!newer(*record, *twin->record)) return Merge::older;
    if (!leaving(*record)) {
      pool_.keep(record);
      pool_.drop(std::exchange(twin->record, record));
      return Merge::updated;
    }
    pool_.drop(twin->record);
    added_.erase(twin);
    pool_.keep(record);
    bury(now, record, {});
    return Merge::left;
  }
  if (const Gone* grave = find_gone(record->id)) {
    if (!BOATO_MUTANT(142) &&  // the dead come back with their old entries
        !newer(*record, *grave->last))
      return Merge::gone;
    if (grave->accusers.size() > 0) note_correction();
    unbury(*grave);
  }
  if (leaving(*record)) {
    pool_.keep(record);
    bury(now, record, {});
    return Merge::older;
  }
  if (size() + added_.size() >= config_.members_max) return Merge::full;
  pool_.keep(record);
  added_.push_back(member_of(record));
  return Merge::added;
}

void Roster::settle() {
  if (added_.empty()) return;
  std::ranges::sort(added_, ring_before);
  const auto fresh_others = static_cast<std::size_t>(
      std::ranges::count_if(added_, [this](const RingMember& m) { return !receives(*m.record); }));
  if (others_ == 0 && fresh_others > 0) all_ = receivers_;
  if (others_ + fresh_others > 0) insert(all_, added_);
  others_ += fresh_others;
  for (const RingMember& m : added_) {
    digest_ += m.record->hash;
    census_.count(*m.record, 1, is_leaf(*m.record));
  }
  std::erase_if(added_, [this](const RingMember& m) { return !receives(*m.record); });
  insert(receivers_, added_);
  added_.clear();
  ++revision_;
}

void Roster::insert(std::vector<RingMember>& ring, std::span<const RingMember> sorted) {
  const auto known = std::ssize(ring);
  ring.resize(ring.size() + sorted.size());
  auto from = ring.begin() + known, to = ring.end();
  for (const RingMember& member : sorted | std::views::reverse) {  // from behind: each known one moves once
    const auto at = std::upper_bound(ring.begin(), from, member, ring_before);
    to = std::move_backward(at, std::exchange(from, at), to);
    *--to = member;
  }
}

void Roster::replace(const MemberRecord* known, const MemberRecord* record) {
  pool_.keep(record);
  bool found = false;
  const bool was = receives(*known), is = receives(*record);
  if (was && !is && others_ == 0) all_ = receivers_;
  if (!all_.empty()) all_[locate(all_, record->id, &found)].record = record;
  const std::size_t at = locate(receivers_, record->id, &found);
  if (was && is) receivers_[at].record = record;
  if (was && !is) receivers_.erase(receivers_.begin() + static_cast<std::ptrdiff_t>(at)), ++others_;
  if (!was && is) {
    receivers_.insert(receivers_.begin() + static_cast<std::ptrdiff_t>(at), member_of(record));
    if (--others_ == 0) all_ = {};
  }
  digest_ += record->hash - known->hash;
  census_.count(*record, 1, is_leaf(*record));
  census_.count(*known, -1, is_leaf(*known));
  pool_.drop(known);
  ++revision_;
}

bool Roster::bar(const PeerId& peer, bool barred) {
  const auto at = std::ranges::lower_bound(barred_, peer);
  if ((at != barred_.end() && *at == peer) == barred) return false;
  if (barred)
    barred_.insert(at, peer);
  else
    barred_.erase(at);
  std::vector<RingMember> ring{all().begin(), all().end()};
  receivers_.clear();
  std::ranges::copy_if(ring, std::back_inserter(receivers_),
                       [this](const RingMember& m) { return receives(*m.record); });
  others_ = ring.size() - receivers_.size();
  all_ = others_ > 0 ? std::move(ring) : std::vector<RingMember>{};
  ++revision_;
  return true;
}

void Roster::take_out(std::span<const MemberRecord* const> sorted) {
  erase(all_, sorted);
  erase(receivers_, sorted);
  for (const MemberRecord* record : sorted) {
    digest_ -= record->hash;
    census_.count(*record, -1, is_leaf(*record));
    if (!receives(*record) && --others_ == 0) all_ = {};
    pool_.drop(record);
  }
  ++revision_;
}

void Roster::set(std::span<const MemberRecord* const> records) {
  for (const MemberRecord* record : records) pool_.keep(record);
  for (const Suspect& s : suspects()) drop(s.accusers);
  suspects_ = {};
  for (const RingMember& m : all()) pool_.drop(m.record);
  receivers_ = {};
  all_ = {};
  others_ = 0;
  census_ = {};
  digest_ = 0;
  std::vector<RingMember> ring;
  ring.reserve(records.size());
  for (const MemberRecord* record : records) {
    ring.push_back(member_of(record));
    others_ += receives(*record) ? 0 : 1;
    census_.count(*record, 1, is_leaf(*record));
    digest_ += record->hash;
  }
  if (!std::ranges::is_sorted(ring, ring_before)) std::ranges::sort(ring, ring_before);
  if (others_ > 0) {
    receivers_.reserve(ring.size() - others_);
    for (const RingMember& m : ring)
      if (receives(*m.record)) receivers_.push_back(m);
    all_ = std::move(ring);
  } else {
    receivers_ = std::move(ring);
  }
  ++revision_;
}

void Roster::remove(Time now, std::span<const PeerId> peers) {
  BOATO_CHECK(std::ranges::is_sorted(peers));
  std::vector<const MemberRecord*> records;
  records.reserve(peers.size());
  for (const PeerId& peer : peers) {
    const MemberRecord* record = records.emplace_back(find(peer));
    BOATO_CHECK(record);
    const Suspect* suspect = find_suspect(peer);
    pool_.keep(record);
    bury(now, record, suspect ? suspect->accusers : Accusers{});
    if (suspect) suspects_.erase(*suspect);
  }
  take_out(records);
}

const Suspect* Roster::find_suspect(const PeerId& peer) const {
  return suspects_.find(ring_place(peer), [&](const Suspect& s) { return s.entry->id == peer; });
}

void Roster::put_off(const PeerId& suspect, Time gone_at, bool asked) {
  const Suspect* found = find_suspect(suspect);
  if (!found) return;
  Suspect& s = suspects_.edit(*found);
  s.gone_at = std::max(s.gone_at, gone_at);
  s.asked = asked;
}

const Suspect* Roster::suspect(const AccusationRef& accusation, Time gone_at) {
  const MemberRecord* record = find(accusation->accused);
  if (!record || record->entry_version() != accusation->of) return nullptr;
  const Suspect* known = find_suspect(record->id);
  if (!known) {
    if (suspects_.size() >= config_.suspicions_max) return nullptr;
    known = &suspects_.add({ring_place(record->id), record, gone_at, {}, false});
    ++revision_;
  }
  Suspect& suspect = suspects_.edit(*known);
  for (const Accusation*& slot : suspect.accusers.by) {
    if (slot && slot->accuser == accusation->accuser && !BOATO_MUTANT(143))
      return nullptr;  // one voice counts thrice
    if (slot) continue;
    slot = accusation.get();
    ++slot->refs;
    return &suspect;
  }
  return nullptr;
}

void Roster::clear_suspicion(const PeerId& peer) {
  const Suspect* suspect = find_suspect(peer);
  if (!suspect) return;
  drop(suspect->accusers);
  suspects_.erase(*suspect);
  ++revision_;
}

const Gone* Roster::find_gone(const PeerId& peer) const {
  return gone_.find(ring_place(peer), [&](const Gone& g) { return g.last->id == peer; });
}

const Gone* Roster::find_gone(std::uint64_t place, std::uint64_t hash) const {
  return gone_.find(place, [&](const Gone& g) { return g.last->hash == hash; });
}

void Roster::bury(Time now, const MemberRecord* last, const Accusers& accusers) {
  if (const Gone* grave = find_gone(last->id)) unbury(*grave);
  if (gone_.size() >= config_.gone_max) unbury(*std::ranges::min_element(gone(), {}, &Gone::since));
  gone_.add({ring_place(last->id), last, now, accusers});
}

void Roster::unbury(const Gone& gone) {
  pool_.drop(gone.last);
  drop(gone.accusers);
  gone_.erase(gone);
}

void Roster::forget_gone(Time limit) {
  for (std::size_t i = gone_.size(); i-- > 0;)
    if (gone()[i].since < limit) unbury(gone()[i]);
}

void Roster::drop(const Accusers& accusers) {
  for (const Accusation* accusation : accusers.by)
    if (accusation) pool_.drop(accusation);
}

void Roster::check_invariants() const {
  BOATO_CHECK(added_.empty());
  BOATO_CHECK(size() <= config_.members_max);
  BOATO_CHECK(suspects_.size() <= config_.suspicions_max && gone_.size() <= config_.gone_max);
  BOATO_CHECK(all_.empty() == (others_ == 0));
  BOATO_CHECK(std::ranges::is_sorted(all(), ring_before) && std::ranges::is_sorted(receivers_, ring_before));
  BOATO_CHECK(all().size() == size());
  std::uint64_t sum = 0;
  std::size_t others = 0;
  Census census;
  for (const RingMember& m : all()) {
    BOATO_CHECK(m.place == ring_place(m.record->id) && m.record->refs > 0);
    sum += m.record->hash;
    others += receives(*m.record) ? 0 : 1;
    census.count(*m.record, 1, is_leaf(*m.record));
  }
  BOATO_CHECK(sum == digest_ && others == others_ && census == census_);
  for (const Suspect& s : suspects()) {
    BOATO_CHECK(find(s.entry->id) == s.entry && s.accusers.size() > 0);
    const auto& by = s.accusers.by;  // one voice each
    for (std::size_t i = 0; i < by.size(); ++i)
      for (std::size_t k = 0; k < i; ++k) BOATO_CHECK(!by[i] || !by[k] || by[i]->accuser != by[k]->accuser);
  }
  for (const Gone& g : gone()) BOATO_CHECK(!find(g.last->id));
}

}  // namespace boato
