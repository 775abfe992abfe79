// SPDX-License-Identifier: Apache-2.0
#include "overlay/roster/roster_comparer.hpp"

#include "overlay/base/ranges_answer.hpp"
#include "overlay/roster/roster_frames.hpp"

#include <algorithm>
#include <array>
#include <span>
#include <vector>

namespace boato {
namespace {

using RingSlice = std::span<const RingMember>;

// One comparison finds a few hundred differences. A peer that lacks an eighth of the members gets them sooner
// by fetching all.
bool far_more_members(std::uint64_t members, std::uint64_t than) {
  return members > than && members - than > than / 8 + 2 * roster_few_entries;
}

// Returns one flag per member, in ring order.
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

// Lists the members of `slices` that take part in a comparison.
std::vector<RangeEntry> compared_entries(const RosterContext& ctx, std::span<const RingSlice> slices) {
  const Roster& roster = ctx.roster;
  std::size_t count = 0;
  for (const RingSlice& slice : slices) count += slice.size();
  const bool skip_suspects = ctx.many_suspects();
  // For many members, one pass over the densely stored suspects is cheaper than a lookup for each member.
  const bool by_rank = skip_suspects && 2 * count > roster.suspects().size();
  const std::vector<bool> suspected = by_rank ? suspected_ranks(roster) : std::vector<bool>{};
  const RingMember* const first = roster.all().data();
  std::vector<RangeEntry> entries(count);
  std::size_t size = 0;
  for (const RingSlice& slice : slices)
    for (const RingMember& member : slice) {
      entries[size] = {member.place, member.record->hash};
      const bool skipped = by_rank ? suspected[static_cast<std::size_t>(&member - first)]
                                   : skip_suspects && roster.suspected(member.record->id);
      size += skipped ? 0 : 1;
    }
  entries.resize(size);
  return entries;
}

// Lists only the members in `ranges`. They are few after the first messages of a comparison.
std::vector<RangeEntry> compared_entries_in(const RosterContext& ctx, Bytes ranges) {
  std::vector<RingSlice> slices;
  detail::RangeReader in{ranges};
  for (detail::RangeItem item; in.next(item);)
    slices.push_back(members_in(ctx.roster.all(), {item.lo, item.hi}));
  return compared_entries(ctx, slices);
}

}  // namespace

void RosterComparer::on_ranges(Time now, const LinkInfo& from, const wire::RosterRanges& m, Effects& fx) {
  if (m.digest == ctx_.roster.digest()) return;
  if (m.ranges.empty() && !scheduler_.accept_comparison(now, m.members)) return;
  if (!server_.reserve(now, from, ranges_bytes_max, fx)) return;
  if (m.ranges.empty())
    open_comparison(now, from, m.members, fx);
  else
    continue_comparison(now, from, m.ranges, fx);
}

void RosterComparer::open_comparison(Time now, const LinkInfo& from, std::uint64_t their_members,
                                     Effects& fx) {
  const RingSlice ring = ctx_.roster.all();
  // Removed members count as known, because the other side may still list them.
  if (far_more_members(their_members, ring.size() + ctx_.roster.gone().size())) {
    // A fetch informs only this side. A roster of less than half the size is also sent to the other side.
    if (their_members / 2 > ring.size()) server_.send_entries(now, from, ring, fx);
    fetcher_.fetch_all(now, from.id, fx);
  } else if (far_more_members(ring.size(), their_members)) {
    send_roster_digest(ctx_, from.id, fx);  // The digest makes the other side fetch.
  } else {
    std::array<std::byte, ranges_bytes_max> buffer;
    ByteWriter out{buffer};
    const std::vector<RangeEntry> entries = compared_entries(ctx_, std::span{&ring, 1});
    ListedRanges lists{nullptr, nullptr};
    begin_unequal_ranges(entries, static_cast<std::uint32_t>(ctx_.rng.next()), out, lists);
    send_roster_digest(ctx_, from.id, fx, out.written());
  }
}

void RosterComparer::continue_comparison(Time now, const LinkInfo& from, Bytes ranges, Effects& fx) {
  const Roster& roster = ctx_.roster;
  const RingSlice ring = roster.all();
  std::vector<RingMember> to_send;
  wire::RosterWant want{ctx_.tag, {}};
  RemovalEvidence evidence{ctx_, from.id};

  const auto only_here = [&](const RangeEntry& entry) {
    auto at = std::ranges::lower_bound(ring, entry.place, {}, &RingMember::place);
    for (; at != ring.end() && at->place == entry.place; ++at)
      if (at->record->hash == entry.hash) to_send.push_back(*at);
  };
  // An entry that this peer suspects or has removed is answered with the evidence. Any other is requested.
  const auto only_there = [&](const RangeEntry& entry) {
    const RingSlice here = members_in(ring, {entry.place, entry.place + 1});
    const bool listed = !here.empty() && here[0].record->hash == entry.hash;
    if (const Suspect* suspect = listed ? roster.find_suspect(here[0].record->id) : nullptr)
      evidence.add(suspect->accusers, fx);
    else if (const Gone* gone = roster.find_gone(entry.place, entry.hash))
      evidence.add(*gone, fx);
    else if (!want.places.full())
      want.places.push_back(entry.place);
  };

  std::array<std::byte, ranges_bytes_max> buffer;
  ByteWriter out{buffer};
  const bool valid =
      answer_ranges(compared_entries_in(ctx_, ranges), ranges, out, ListedRanges{only_there, only_here});
  evidence.flush(fx);
  if (!valid) return fx.refuse(DropReason::malformed, from.id, from.peer, ctx_.tag);
  server_.send_entries(now, from, to_send, fx);
  if (!want.places.empty()) fx.send(from.id, Flow::control, want);
  if (out.used() > 0) send_roster_digest(ctx_, from.id, fx, out.written());
}

}  // namespace boato
