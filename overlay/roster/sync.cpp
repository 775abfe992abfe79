// SPDX-License-Identifier: Apache-2.0
// Comparing rosters: a digest; where it differs, ranges (base/ranges.hpp) until the entries that differ are
// known; then those. A side that has far less fetches all.
#include "overlay/base/mutant.hpp"
#include "overlay/base/ranges_answer.hpp"
#include "overlay/roster/roster_machine.hpp"
#include "overlay/wire/records.hpp"

#include <algorithm>
#include <array>

namespace boato {
namespace {

constexpr std::size_t few = 128;  // entries that are cheaper to compare than to fetch

// One comparison finds some hundred differences; who lacks an eighth has them sooner by fetching all.
bool far_more(std::uint64_t members, std::uint64_t than) {
  return members > than && members - than > than / 8 + 2 * few;
}

// A suspect stays listed for a quarter of a minute. Where they are many they are compared as if they had
// gone: else each comparison of that time would end with the same first hundreds of them.
bool without_suspects(const Roster& roster) { return roster.suspects().size() > few; }

// By rank on the ring. One pass over the suspects, which lie dense, is cheaper than asking after each of many
// members.
std::vector<bool> suspected_ranks(const Roster& roster) {
  const auto ring = roster.all();
  std::vector<bool> suspected(ring.size());
  for (const Suspect& suspect : roster.suspects()) {
    std::size_t at = rank_of(ring, suspect.place);
    while (at + 1 < ring.size() && ring[at + 1].place == suspect.place && ring[at].record != suspect.entry)
      ++at;
    suspected[at] = true;
  }
  return suspected;
}

using Members = std::span<const RingMember>;

std::vector<RangeEntry> entries_of(const Roster& roster, std::span<const Members> parts) {
  std::size_t count = 0;
  for (const Members& part : parts) count += part.size();
  const bool all = !without_suspects(roster), many = !all && 2 * count > roster.suspects().size();
  const std::vector<bool> suspected = many ? suspected_ranks(roster) : std::vector<bool>{};
  const RingMember* const first = roster.all().data();
  std::vector<RangeEntry> entries(count);
  std::size_t size = 0;
  for (const Members& part : parts)
    for (const RingMember& m : part) {
      entries[size] = {m.place, m.record->hash};
      const bool left_out =
          many ? suspected[static_cast<std::size_t>(&m - first)] : !all && roster.suspected(m.record->id);
      size += left_out ? 0 : 1;
    }
  entries.resize(size);
  return entries;
}

// Those that a message speaks of: after the first ones of a comparison, few.
std::vector<RangeEntry> entries_for(const Roster& roster, Bytes ranges) {
  std::vector<Members> parts;
  detail::RangeReader in{ranges};
  for (detail::RangeItem item; in.next(item);) parts.push_back(members_in(roster.all(), {item.lo, item.hi}));
  return entries_of(roster, parts);
}

}  // namespace

bool RosterMachine::take(Time now, const LinkInfo& from, Bytes body, Effects& fx) {
  batch_.clear();
  heard_.clear();
  const std::uint64_t checked = records_.verified();
  const auto refuse = [&](DropReason why) {
    fx.refuse(why, from.id, from.peer, tag_);
    batch_.clear();
    heard_.clear();
    return false;
  };
  for (std::size_t count = 0; !body.empty(); ++count) {
    if (count == wire::roster_statements_max) return refuse(DropReason::malformed);
    Interned one = records_.take(now, body);
    if (one.verdict == Verdict::malformed) return refuse(DropReason::malformed);
    if (one.verdict == Verdict::forged) return refuse(DropReason::forged);
    body = body.subspan(one.size);
    if (one.verdict == Verdict::full) {
      fx.count(Counter::roster_refused);
      fx.drop(DropReason::roster_full, tag_, from.peer);
      continue;
    }
    if ((one.record ? one.record->topic() : one.accusation->topic) != topic_)
      return refuse(DropReason::malformed);
    if (one.record)
      batch_.push_back(std::move(one.record));
    else
      heard_.push_back(std::move(one.accusation));
  }
  if (records_.verified() != checked) fx.count(Counter::signatures_checked, records_.verified() - checked);
  return true;
}

bool RosterMachine::learn(Time now, const LinkInfo& from, Bytes body, Effects& fx) {
  if (phase_ != Phase::joining && phase_ != Phase::ready) return false;
  if (!take(now, from, body, fx)) return false;
  heard_.clear();
  merge_batch(now, Source::page, from.id, fx);
  return true;
}

void RosterMachine::merge_batch(Time now, Source source, LinkId from, Effects& fx) {
  // Only we speak for ourselves. An entry of ours that is newer than ours was lost with our state, or ended
  // an earlier membership: a newer one replaces it.
  bool outdone = false;
  std::erase_if(batch_, [&](const RecordRef& record) {
    if (record->id != self_.id) return false;
    outdone |= record->entry_version() > own_->entry_version() && record->incarnation == self_.incarnation;
    if (outdone) own_version_ = std::max(own_version_, record->version);
    return true;
  });
  if (outdone && own_version_ != ~std::uint64_t{0}) {
    sign_own(now, 0);
    spread_later(now, own_, fx);
    const Bytes own = own_->statement();
    if (source == Source::page) send_single(from, std::span{&own, 1}, fx);
  }

  bool news = false;
  const std::size_t members = roster_.size();
  roster_.merge(now, batch_, [&](const MemberRecord& record, Merge result) {
    switch (result) {
      case Merge::added:
        news = true;
        change(RosterChange::Kind::joined, record.id);
        break;
      case Merge::updated:
        news = true;
        change(RosterChange::Kind::updated, record.id);
        break;
      case Merge::left:
        news = true;
        change(RosterChange::Kind::left, record.id);
        break;
      case Merge::gone:
        // Who brings the very goodbye that we know needs no answer: it would be answered in turn, for ever.
        if (source == Source::page)
          if (const Gone* gone = roster_.find_gone(record.id);
              gone && !(gone->last->hash == record.hash && (record.flags & wire::flag_leaving) != 0))
            add_reasons(from, *gone, fx, record.entry_version() < gone->last->entry_version());
        break;
      case Merge::full:
        fx.count(Counter::roster_refused);
        fx.drop(DropReason::roster_full, tag_, record.id);
        break;
      case Merge::older: break;
    }
  });
  send_reasons(from, fx);
  if (news) plan_comparison(now, source, roster_.size() > members + few / 8);
  batch_.clear();
}

// A spread is sent without receipts: whoever missed a part of it, we or our neighbour, is found by one
// comparison, and need not wait for the reconciler, whose rounds may be minutes apart. What a comparison has
// brought goes on at once; but in a rush each one brings something, so the next waits for its end.
void RosterMachine::plan_comparison(Time now, Source source, bool newcomers) {
  if (source == Source::spread) news_at_ = now;
  if (phase_ != Phase::ready || (source == Source::spread && BOATO_MUTANT(154))) return;  // trusts its relays
  if (in_rush(now)) after_rush_at_ = rush_.until() + rng_.jitter(config_.digest_after_news);
  const bool soon = source == Source::page && (!in_rush(now) || newcomers);
  digest_at_ =
      std::min(digest_at_, now + rng_.jitter(soon ? config_.digest_after_news : config_.digest_after_spread));
}

// While members come and go by the second, rosters differ by what is on its way: not every neighbour's digest
// is worth a comparison.
bool RosterMachine::worth_comparing(Time now, std::uint64_t their_members) {
  if (calm(now)) return true;
  const auto [less, more] = std::minmax<std::uint64_t>({their_members, roster_.size()});
  const bool alike = in_rush(now) && more - less < few;
  if (compared_at_ != Time{} &&
      now - compared_at_ < (alike ? config_.digest_every : config_.digest_after_news))
    return false;
  compared_at_ = now;
  return true;
}

void RosterMachine::send_ranges(LinkId link, Bytes ranges, Effects& fx) {
  fx.send(link, Flow::control, wire::RosterRanges{tag_, roster_.size(), roster_.digest(), ranges});
}

void RosterMachine::send_single(LinkId link, std::span<const Bytes> statements, Effects& fx) {
  fx.send(link, Flow::repair, wire::RosterPage{tag_, 1, 1}, pack(statements));
}

void RosterMachine::on(Time now, const LinkInfo& from, const wire::RosterRanges& m, Bytes, Effects& fx) {
  if (phase_ != Phase::ready || m.digest == roster_.digest()) return;
  if (m.ranges.empty() && !worth_comparing(now, m.members)) return;
  if (!afford(now, from, ranges_bytes_max, fx)) return;
  const auto ring = roster_.all();
  std::array<std::byte, ranges_bytes_max> room;
  ByteWriter out{room};
  if (m.ranges.empty()) {
    const std::size_t known = ring.size() + roster_.gone().size();
    if (far_more(m.members, known)) {
      if (m.members / 2 > ring.size()) send_members(now, from, ring, fx);
      fetch(now, {}, from.id, false, fx);
    } else if (far_more(ring.size(), m.members)) {
      send_digest(from.id, fx);
    } else {
      const std::vector<RangeEntry> entries = entries_of(roster_, std::span{&ring, 1});
      ListedRanges lists{nullptr, nullptr};
      begin_unequal_ranges(entries, static_cast<std::uint32_t>(rng_.next()), out, lists);
      send_ranges(from.id, out.written(), fx);
    }
    return;
  }
  std::vector<RingMember> ours;
  wire::RosterWant want{tag_, {}};
  const auto lacks = [&](const RangeEntry& entry) {
    const auto at = std::ranges::lower_bound(ring, entry.place, {}, &RingMember::place);
    for (auto i = at; i != ring.end() && i->place == entry.place; ++i)
      if (i->record->hash == entry.hash) ours.push_back(*i);
  };
  const auto has = [&](const RangeEntry& entry) {
    const auto there = members_in(ring, {entry.place, entry.place + 1});
    const bool same = !there.empty() && there[0].record->hash == entry.hash;
    if (const Suspect* suspect = same ? roster_.find_suspect(there[0].record->id) : nullptr)
      add_reasons(from.id, nullptr, suspect->accusers, fx);
    else if (const Gone* grave = roster_.find_gone(entry.place, entry.hash))
      add_reasons(from.id, *grave, fx);
    else if (!want.places.full())
      want.places.push_back(entry.place);
  };
  const bool whole = answer_ranges(entries_for(roster_, m.ranges), m.ranges, out, ListedRanges{has, lacks});
  send_reasons(from.id, fx);
  if (!whole) return fx.refuse(DropReason::malformed, from.id, from.peer, tag_);
  if (!ours.empty()) send_members(now, from, ours, fx);
  if (!want.places.empty()) fx.send(from.id, Flow::control, want);
  if (out.used() > 0) send_ranges(from.id, out.written(), fx);
}

void RosterMachine::on(Time now, const LinkInfo& from, const wire::RosterWant& m, Bytes, Effects& fx) {
  if (phase_ != Phase::ready) return;
  std::vector<RingMember> wanted;
  for (std::uint64_t place : m.places) {
    const auto at = std::ranges::lower_bound(roster_.all(), place, {}, &RingMember::place);
    if (at == roster_.all().end() || at->place != place) continue;
    // In a mass death all ask after the same thousands, and have what we have of them.
    if (!without_suspects(roster_) || !roster_.suspected(at->record->id)) wanted.push_back(*at);
  }
  send_members(now, from, wanted, fx);
}

// Single entries, as many pages as we can afford; what stays behind is found by the next comparison.
void RosterMachine::send_members(Time now, const LinkInfo& to, std::span<const RingMember> members,
                                 Effects& fx) {
  for (std::size_t pages = wire::roster_pages_max; pages > 0 && !members.empty(); --pages) {
    std::uint64_t next = 0;
    const EventRef body = pack_page(members, next);
    if (!afford(now, to, body.size() + 64, fx)) return;
    fx.send(to.id, Flow::repair, wire::RosterPage{tag_, 1, 1}, body);
    members = members.subspan(parts_.size());
  }
}

void RosterMachine::on(Time now, const LinkInfo& from, const wire::RosterPage& m, Bytes body, Effects& fx) {
  if (phase_ != Phase::joining && phase_ != Phase::ready) return;
  if (!take(now, from, body, fx)) return;
  merge_batch(now, Source::page, from.id, fx);
  const std::size_t suspects = roster_.suspects().size();
  hear_batch(now, Source::page, from.id, fx);
  if (roster_.suspects().size() > suspects && without_suspects(roster_))
    plan_comparison(now, Source::page, false);
  take_page(now, from.id, {m.lo, m.hi}, fx);
  take_for_contact(now, from.peer, fx);
}

void RosterMachine::send_pages(Time now, const LinkInfo& to, Interval interval, std::size_t pages,
                               Effects& fx) {
  for (; pages > 0; --pages) {
    std::uint64_t next = 0;
    const EventRef body = pack_page(members_in(roster_.all(), interval), next);
    if (!afford(now, to, body.size() + 64, fx)) return;
    const std::uint64_t hi = next == 0 ? interval.hi : next;
    fx.send(to.id, Flow::repair, wire::RosterPage{tag_, interval.lo, hi}, body);
    if (next == 0) return;
    interval.lo = next;
  }
}

// A bucket that leaks at answer_bytes_per_s. What it refuses is asked again, or found by the next comparison.
bool RosterMachine::afford(Time now, const LinkInfo& to, std::size_t bytes, Effects& fx) {
  const auto put_off = [&] {
    fx.drop(DropReason::put_off, tag_, to.peer);
    return false;
  };
  if (to.backlog > config_.backlog_max) return put_off();
  const auto passed = static_cast<std::uint64_t>(std::max<std::int64_t>(0, (now - answered_at_).count()));
  const std::uint64_t leaked =
      passed > 1'000'000 ? config_.answer_bytes_per_s : passed * config_.answer_bytes_per_s / 1'000'000;
  answer_bytes_ -= std::min<std::uint64_t>(answer_bytes_, leaked);
  answered_at_ = now;
  if (answer_bytes_ + bytes > config_.answer_bytes_burst) return put_off();
  answer_bytes_ += bytes;
  return true;
}

EventRef RosterMachine::pack(std::span<const Bytes> statements) {
  std::size_t size = 0;
  for (Bytes statement : statements) size += statement.size();
  if (size == 0) return {};
  SlabRef slab = slabs_.take(size);
  ByteWriter out{{slab.data(), size}};
  for (Bytes statement : statements) out.bytes(statement);
  return slab.slice(0, static_cast<std::uint32_t>(size));
}

EventRef RosterMachine::pack_page(std::span<const RingMember> members, std::uint64_t& next) {
  parts_.clear();
  next = 0;
  std::size_t bytes = 0, i = 0;
  for (; i < members.size() && parts_.size() < wire::roster_statements_max; ++i) {
    bytes += members[i].record->statement().size();
    if (bytes > wire::roster_body_bytes_max) break;
    parts_.push_back(members[i].record->statement());
  }
  // Members at one place stay on one page, for the next page begins at a place.
  while (i < members.size() && i > 1 && members[i].place == members[i - 1].place) --i, parts_.pop_back();
  if (i < members.size()) next = members[i].place;
  return pack(parts_);
}

}  // namespace boato
