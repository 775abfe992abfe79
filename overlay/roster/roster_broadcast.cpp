// SPDX-License-Identifier: Apache-2.0
#include "overlay/roster/roster_broadcast.hpp"

#include "overlay/roster/mutants.hpp"
#include "overlay/wire/records.hpp"

#include <algorithm>
#include <optional>
#include <utility>

namespace boato {
namespace {

// From this hop on, a child receives the update for itself only. Members that know little of each other would
// otherwise forward a part again and again. Comparisons find the members that this rule misses.
constexpr std::size_t roster_late_hops = wire::roster_hops_max / 2;

// This time covers one keep-alive interval of a busy link and the transit of the keep-alive.
constexpr Duration relay_heard_within = std::chrono::milliseconds{1500};

struct BroadcastChild {
  Interval interval;
  LinkId link;
};
using BroadcastChildren = wire::List<BroadcastChild, parts_max>;

bool has_broadcast(const RosterContext& ctx, const wire::RosterSpread& m, const RingMember& member) {
  return member.record->id == ctx.self.id || ctx.roster.is_leaf(*member.record) ||
         std::ranges::find(m.except, member.place) != m.except.end();
}

// The first updates of a mass failure are broadcast before the links to the failed members have ended. While
// many members are accused, links that were heard after the returned time are therefore preferred.
Time relay_heard_since(const RosterContext& ctx, std::size_t pending_accusations) {
  Time since{};
  if (ctx.roster.suspects().size() + pending_accusations > ctx.config.mass_death_least)
    for (const LinkInfo& link : ctx.links.all())
      since = std::max(since, link.last_heard - relay_heard_within);
  return since;
}

// Chooses at random among the best linked members of the part. Fitness to relay ranks first, and a recently
// heard link second. Returns LinkId{} if no member that needs the update is linked.
LinkId choose_broadcast_child(const RosterContext& ctx, const wire::RosterSpread& m, const Part& part,
                              Time heard_since) {
  LinkId best;
  std::pair<bool, bool> best_rank;
  std::uint64_t equals = 0;
  const auto consider = [&](const LinkInfo& link, const RingMember& member) {
    const std::pair rank{fit_to_relay_updates(ctx.roster, *member.record), link.last_heard >= heard_since};
    if (has_broadcast(ctx, m, member) || rank < best_rank) return;
    if (std::exchange(best_rank, rank) < rank) equals = 0;
    if (ctx.rng.below(++equals) == 0) best = link.id;
  };
  // Both loops find the same candidates. The cheaper one runs.
  if (part.members.size() <= 2 * ctx.links.size()) {
    for (const RingMember& member : part.members)
      if (const LinkInfo* link = ctx.links.find(member.record->id)) consider(*link, member);
  } else {
    for (const LinkInfo& link : ctx.links.all()) {
      const std::uint64_t place = ring_place(link.peer);
      if (!part.interval.holds(place)) continue;
      if (const MemberRecord* record = ctx.roster.find(link.peer)) consider(link, {place, record});
    }
  }
  return best;
}

// A part without a linked member goes to the child of a neighbouring part, which has other links.
BroadcastChildren plan_broadcast_children(const RosterContext& ctx, const wire::RosterSpread& m,
                                          Time heard_since) {
  BroadcastChildren children;
  std::optional<std::uint64_t> unassigned_from;  // Parts before the first child wait for it.
  const auto served = [&](const RingMember& member) { return has_broadcast(ctx, m, member); };
  split(ctx.roster.routers(), {m.lo, m.hi}, ctx.config.k, served, [&](const Part& part) {
    if (std::ranges::all_of(part.members, served)) return;
    if (BOATO_MUTANT(mutant::roster_broadcast_skips_last_part) && part.interval.hi == 0) return;
    const LinkId link = choose_broadcast_child(ctx, m, part, heard_since);
    if (m.hops >= roster_late_hops) {
      if (link == LinkId{}) return;
      const std::uint64_t place = ring_place(ctx.links.find(link)->peer);
      children.push_back({{place, place + 1}, link});
    } else if (link != LinkId{}) {
      children.push_back({{unassigned_from.value_or(part.interval.lo), part.interval.hi}, link});
      unassigned_from.reset();
    } else if (!children.empty()) {
      children[children.size() - 1].interval.hi = part.interval.hi;
    } else if (!unassigned_from) {
      unassigned_from = part.interval.lo;
    }
  });
  return children;
}

}  // namespace

bool fit_to_relay_updates(const Roster& roster, const MemberRecord& member) {
  constexpr std::uint32_t unfit = wire::flag_guest | wire::flag_weak | wire::flag_no_inbound;
  return (member.flags & unfit) == 0 && !roster.suspected(member.id);
}

void forward_roster_broadcast(const RosterContext& ctx, const wire::RosterSpread& m, const EventRef& body,
                              std::size_t pending_accusations, Effects& fx) {
  if (Interval{m.lo, m.hi}.empty()) return;
  if (m.hops >= wire::roster_hops_max) {
    fx.count(Counter::hops_exceeded);
    fx.drop(DropReason::hops, ctx.tag, {});
    return;
  }
  const Time heard_since = relay_heard_since(ctx, pending_accusations);
  for (const BroadcastChild& child : plan_broadcast_children(ctx, m, heard_since)) {
    wire::RosterSpread next{
        ctx.tag, child.interval.lo, child.interval.hi, {}, static_cast<std::uint8_t>(m.hops + 1)};
    // The child learns which members of its interval already have the update, as far as the list has space.
    const auto exclude = [&](std::uint64_t place) {
      if (child.interval.holds(place) && !next.except.full() &&
          std::ranges::find(next.except, place) == next.except.end())
        next.except.push_back(place);
    };
    exclude(ring_place(ctx.self.id));
    for (std::size_t i = m.except.size(); i-- > 0;) exclude(m.except[i]);
    fx.send(child.link, Flow::control, next, body);
  }
}

}  // namespace boato
