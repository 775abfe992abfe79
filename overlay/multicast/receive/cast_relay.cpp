// SPDX-License-Identifier: Apache-2.0
#include "overlay/multicast/receive/cast_relay.hpp"

#include "overlay/base/bytes.hpp"
#include "overlay/multicast/base/common.hpp"
#include "overlay/multicast/base/isolation.hpp"
#include "overlay/multicast/base/mutants.hpp"
#include "overlay/multicast/tree/forwarding_only.hpp"
#include "overlay/multicast/tree/make_duty.hpp"
#include "overlay/wire/placeholder.hpp"
#include "overlay/wire/preview.hpp"

#include <algorithm>
#include <optional>

namespace boato {

const Arrived* CastRelay::on(Time now, const LinkInfo& from, const wire::Cast& cast, const EventRef& bytes,
                             bool flood, Effects& fx) {
  const bool has_duty = (cast.flags & wire::cast_no_duty) == 0 &&
                        members_in(context_.receivers(), {cast.lo, cast.hi}).size() > 1;
  acknowledge(now, from, cast.number, cast.flags, bytes, has_duty, fx);
  if (cast.except.size() % 8 != 0 || cast.except.size() > 8 * wire::except_max) {
    refuse_malformed(context_, from, fx);
    return nullptr;
  }
  if (cast.hops >= context_.config.hops_max) {
    drop_at_hop_limit(context_, from, fx);
    return nullptr;
  }
  const auto header = wire::parse_header(bytes.bytes());
  const bool is_preview = header && wire::is_preview(*header);
  if (is_preview && context_.reliable) {  // The publisher still has another contract.
    intake_.forget_last_received();
    return nullptr;
  }
  const Outcome outcome = receive(now, from, bytes, static_cast<std::uint8_t>(cast.hops + 1), fx);
  if (outcome == Outcome::invalid) return nullptr;
  if (!is_preview && !context_.has_sponsor()) forward_interval(now, from, cast, outcome, flood, fx);
  // A batch that its publisher's link attests is delivered even if a bad signature stopped the forwarding.
  return outcome == Outcome::fresh ? &intake_.current() : nullptr;
}

const Arrived* CastRelay::on(Time now, const LinkInfo& from, const wire::CastTo& cast, const EventRef& bytes,
                             Effects& fx) {
  if (!read_recipients(cast.recipients, recipients_)) {
    refuse_malformed(context_, from, fx);
    return nullptr;
  }
  const auto hops = static_cast<std::uint8_t>(cast.hops + 1);
  const std::uint64_t own_name = name_of(context_.own_place());
  const wire::BatchView& batch = intake_.current().batch;
  std::optional<Recipient> self;
  if (const auto at = std::ranges::lower_bound(recipients_, own_name, {}, &Recipient::name);
      at != recipients_.end() && at->name == own_name) {
    self = *at;
    recipients_.erase(at);
  }
  Outcome outcome = Outcome::invalid;
  if (cast.hops >= wire::selective_hops_max) {
    drop_at_hop_limit(context_, from, fx);
  } else if (self) {
    outcome = receive(now, from, bytes, hops, fx, &*self);
  } else if (intake_.validate(from, bytes, hops, fx)) {
    // This member is not listed, and only carries the batch toward its recipients.
    outcome = Outcome::dropped;
    fx.count(Counter::events_carried, batch.count);
  }
  acknowledge(now, from, cast.number, cast.flags, bytes, !recipients_.empty(), fx,
              outcome == Outcome::declined);
  if (outcome == Outcome::invalid) return nullptr;
  if (!recipients_.empty() && !context_.has_sponsor() && intake_.verify_for_forwarding(from, outcome, fx)) {
    courier_.bring(now, recipients_, make_duty(context_, bytes, hops), batch.publisher, fx);
    fx.count(Counter::events_forwarded, batch.count);
  }
  return outcome == Outcome::fresh ? &intake_.current() : nullptr;
}

// A batch is forwarded when its first event gets a sequence number. A member that misses the batch requests
// it when it learns the numbers.
void CastRelay::forward_sequenced(Time now, StreamTag tag, SeqRange events, Effects& fx) {
  const auto stream = context_.streams.find(tag);
  if (!stream || !participation_.joined()) return;
  std::vector<CacheId> invalid;
  context_.cache.each(context_.slot, *stream, events, [&](const CachedBatch& cached) {
    if (cached.first < events.first) return true;
    const auto batch = signatures_.parse_verified(cached, fx);
    if (!batch) {
      invalid.push_back(cached.id);
      return true;
    }
    Duty duty = make_duty(context_, cached.bytes, cached.hops);
    for (const PeerId& voter : context_.replicas->voters()) duty.except.add(ring_place(voter));
    caster_.forward(now, duty, batch->publisher, fx);
    fx.count(Counter::events_forwarded, batch->count);
    return true;
  });
  for (const CacheId id : invalid) context_.cache.drop(id);
}

// A signed batch takes the place of its previews in the cache, and does not count as their duplicate.
CastRelay::Outcome CastRelay::receive(Time now, const LinkInfo& from, const EventRef& bytes,
                                      std::uint8_t hops, Effects& fx, const Recipient* listed) {
  if (context_.reliable) return intake_.receive(now, from, bytes, hops, fx, listed);
  const auto batch = wire::parse_header(bytes.bytes());
  const auto stream = batch && !wire::is_preview(*batch)
                          ? context_.streams.find(StreamKey{batch->publisher, batch->incarnation})
                          : std::nullopt;
  std::vector<CacheId> previews;
  if (stream)
    context_.cache.each(context_.slot, *stream, {batch->first, batch->last()},
                        [&](const CachedBatch& cached) {
                          if (wire::is_preview(wire::view_of(cached.bytes.bytes())))
                            previews.push_back(cached.id);
                          return true;
                        });
  Outcome outcome = Outcome::duplicate;
  if (previews.empty() || listed ||
      !context_.streams[*stream].accounted(SeqRange{batch->first, batch->last()}))
    outcome = intake_.receive(now, from, bytes, hops, fx, listed);
  else if (!intake_.validate(from, bytes, hops, fx))
    outcome = Outcome::invalid;
  if (previews.empty() || outcome == Outcome::invalid || outcome == Outcome::dropped) return outcome;

  for (; !previews.empty(); previews.pop_back()) context_.cache.drop(previews.back());
  // The received bytes would keep the memory of the previews alive.
  const auto [slab, begin] = signed_copies_.take(bytes.size());
  std::ranges::copy(bytes.bytes(), slab.data() + begin);
  context_.cache.put(now, {context_.slot, *stream, Trust::attested, hops, from.id}, *batch,
                     slab.slice(begin, static_cast<std::uint32_t>(bytes.size())), fx);
  return outcome;
}

void CastRelay::acknowledge(Time now, const LinkInfo& from, std::uint64_t cast, std::uint8_t flags,
                            const EventRef& bytes, bool has_duty, Effects& fx, bool is_declined) {
  fx.count(Counter::casts_received);
  // A placeholder cannot be forwarded, and a publisher outside the roster needs a member that forwards.
  const auto header = wire::parse_header(bytes.bytes());
  const bool cannot_forward =
      header && wire::is_placeholder(*header) && (has_duty || !context_.roster.find(from.peer));
  // Only a member of an earlier release asks a leaf to forward.
  if (is_declined || cannot_forward || (has_duty && context_.has_sponsor()) || must_decline(from, bytes) ||
      is_dead_end_for(context_, from, now))
    ledger_.declined(from.id, cast, fx);
  else
    ledger_.received(now, from.id, cast, fx, flags);
}

// A publisher counts TAKEN as a stored copy. A batch that this member does not keep is reported as missing.
bool CastRelay::must_decline(const LinkInfo& from, const EventRef& bytes) const {
  if (!context_.replicas && only_forwards_for(context_, from, bytes, participation_.receiving())) return true;
  if (!participation_.receiving() || !context_.streams.full()) return false;
  const auto batch = parse_in(context_, bytes);
  return batch && !context_.streams.has_room_for({batch->publisher, batch->incarnation});
}

// A duplicate is forwarded too, because the members in its interval may not have it. Only the intervals that
// this member has already accepted for the batch are left out.
void CastRelay::forward_interval(Time now, const LinkInfo& from, const wire::Cast& cast, Outcome outcome,
                                 bool flood, Effects& fx) {
  const Arrived& arrived = intake_.current();
  const wire::BatchView& batch = arrived.batch;
  Duty duty = make_duty(context_, arrived.bytes, arrived.hops);
  for (std::size_t at = 0; at < cast.except.size(); at += 8)
    duty.except.add(get_be<std::uint64_t>(cast.except.data() + at));
  if ((cast.flags & wire::cast_in_site) != 0) {
    duty.flags |= wire::cast_in_site;
    duty.site = context_.sites().own();
  }
  AcceptedIntervals::Pieces intervals;
  // A leaf of the tree has nothing to remember, and so needs no table.
  if ((cast.flags & wire::cast_no_duty) == 0 && has_recipient({{Interval{cast.lo, cast.hi}}, 1}, duty))
    intervals = accepted_.accept({ring_place(batch.publisher) ^ batch.incarnation.raw(), batch.first},
                                 {cast.lo, cast.hi});
  const bool forwards = has_recipient(intervals, duty);
  const bool floods = (flood || (cast.flags & wire::cast_flood) != 0) && outcome == Outcome::fresh;
  if (floods || (cast.flags & wire::cast_takeover) != 0) mesh_.on_trouble(now);
  // A leaf of the tree thus verifies no signature of a batch that came directly from its publisher.
  if (!forwards && !floods) return;
  if (!intake_.verify_for_forwarding(from, outcome, fx)) return;

  if (outcome == Outcome::duplicate && BOATO_MUTANT(mutant::duplicate_not_forwarded)) intervals.count = 0;
  BOATO_CHECK(!forwards || intervals.count > 0);
  for (std::size_t i = 0; i < intervals.count; ++i) {
    duty.interval = intervals.piece[i];
    caster_.forward(now, duty, batch.publisher, fx);
  }
  if (floods)
    for (const LinkId link : mesh_.links())
      if (link != from.id) caster_.flood(arrived.bytes, arrived.hops, link, fx);
  fx.count(Counter::events_forwarded, batch.count);
}

// Whether the intervals contain a receiver besides this member, the publisher and the excepted members.
bool CastRelay::has_recipient(const AcceptedIntervals::Pieces& intervals, const Duty& duty) const {
  const std::uint64_t publisher = ring_place(intake_.current().batch.publisher);
  for (std::size_t i = 0; i < intervals.count; ++i)
    for (const RingMember& member : members_in(ring_of(context_, duty), intervals.piece[i]))
      if (member.place != context_.own_place() && member.place != publisher &&
          !duty.except.holds(member.place))
        return true;
  return false;
}

}  // namespace boato
