// SPDX-License-Identifier: Apache-2.0
#include "overlay/multicast/publish/retransmitter.hpp"

#include "overlay/multicast/base/common.hpp"
#include "overlay/multicast/base/isolation.hpp"
#include "overlay/multicast/base/mutants.hpp"
#include "overlay/multicast/tree/make_duty.hpp"
#include "overlay/wire/target.hpp"

#include <algorithm>
#include <vector>

namespace boato {
namespace {

// The interval is longer than the tree's three attempts.
constexpr Duration retransmit_interval = std::chrono::seconds{5};
constexpr std::size_t retransmit_batches_max = 64;  // The limit applies to each deadline.

}  // namespace

void Retransmitter::on_published(Time now) {
  if (!context_.replicas && context_.reliable) deadline_ = std::min(deadline_, now + retransmit_interval);
}

bool Retransmitter::has_no_router() const {
  return !participation_.guest() && !context_.has_sponsor() &&
         context_.receivers().size() <= (participation_.receiving() ? 1U : 0U);
}

bool Retransmitter::is_alone() const { return has_no_router() && context_.roster.receiving_leaves().empty(); }

void Retransmitter::complete_if_no_leaf_matches(const EventRef& bytes, Effects& fx) {
  if (context_.roster.census().filtered_leaves == 0 || !has_no_router() || context_.causal ||
      !context_.routes_by_content())
    return;
  const wire::BatchView batch = wire::view_of(bytes.bytes());
  std::vector<SeqRange> runs, unwanted;
  Seq from = batch.first;
  for (const Audience& audience : router_.leaf_audiences(batch)) {
    if (from < audience.events.first)
      runs.push_back(unwanted.emplace_back(SeqRange{from, seq_before(audience.events.first)}));
    runs.push_back(audience.events);
    from = next(audience.events.last);
  }
  if (from <= batch.last()) runs.push_back(unwanted.emplace_back(SeqRange{from, batch.last()}));
  log_.split(runs);
  for (const SeqRange& run : unwanted) log_.complete_unwanted(run, fx);
}

// A leaf that has fetched the events by repair has not acknowledged them.
void Retransmitter::send_to_leaf(Time now, SeqRange events, const EventRef& bytes, Effects& fx) {
  bool is_wanted = false;
  for (const Audience& audience : router_.leaf_audiences(wire::view_of(bytes.bytes()))) {
    if (audience.events.last < events.first || audience.events.first > events.last) continue;
    is_wanted = true;
    const std::uint64_t place = audience.places[rng_.index(audience.places.size())];
    const auto leaf =
        std::ranges::lower_bound(context_.roster.receiving_leaves(), place, {}, &RingMember::place);
    const LinkInfo* link = context_.links.find(leaf->record->id);
    if (!link) continue;
    Duty duty = make_duty_for(context_, bytes, place);
    duty.is_for_leaf = true;
    return caster_.send(now, *link, std::move(duty), fx);
  }
  if (!is_wanted) log_.complete_unwanted(events, fx);
}

void Retransmitter::complete_if_alone(Time now, Effects& fx) {
  if (!is_alone()) return;
  if (!may_miss_receivers(context_, now))
    log_.complete_all(fx);
  else if (!log_.entries().empty())
    deadline_ = std::min(deadline_, now + retransmit_interval);
}

void Retransmitter::on_deadline(Time now, Effects& fx) {
  if (deadline_ > now) return;
  deadline_ = never;
  const auto own = context_.streams.find(context_.own_tag);
  if (!own || participation_.guest() || !participation_.joined()) return;
  if (is_alone()) return complete_if_alone(now, fx);
  if (!BOATO_MUTANT(mutant::unacknowledged_not_retransmitted)) retransmit_overdue(now, *own, fx);
}

// The batch was evicted, so no member can get it any more.
void Retransmitter::give_up(Seq last, Effects& fx) {
  if (last <= given_up_) return;
  given_up_ = last;
  fx.tell({TopicNotice::Kind::given_up, context_.tag, {}, last.raw(), {}});
}

void Retransmitter::retransmit_overdue(Time now, StreamIndex own, Effects& fx) {
  const bool by_content = router_.last_was_listed();
  const auto linked = caster_.warm().all();
  std::size_t sent = 0;
  for (std::size_t i = 0; i < log_.entries().size(); ++i) {
    const SendLog::Entry& entry = log_.entries()[i];
    if (entry.holders > 0) continue;
    if (now - entry.published < retransmit_interval) {
      // An earlier deadline would send the overdue batches again for each one that joins them.
      if (sent == 0) deadline_ = std::min(deadline_, entry.published + retransmit_interval);
      return;
    }
    const CachedBatch* cached = context_.cache.find(context_.slot, own, entry.events.first);
    if (!cached) {
      give_up(entry.events.last, fx);
      continue;
    }
    deadline_ = now + retransmit_interval;
    if (sent == retransmit_batches_max && has_no_router()) deadline_ = now + retransmit_interval / 10;
    if ((linked.empty() && !has_no_router()) || sent == retransmit_batches_max) return;
    if (caster_.entry() && !caster_.has_room(false)) return;  // Its one link has no other limit.
    if (std::ranges::any_of(context_.links.all(),
                            [&](const LinkInfo& link) { return link.carries(context_.tag); }))
      return;
    ++sent;
    if (linked.empty()) {
      send_to_leaf(now, entry.events, cached->bytes, fx);
    } else if (by_content) {
      send_to_matching_member(now, entry.events, cached->bytes, fx);
    } else {
      const std::uint64_t place = linked[rng_.index(linked.size())].place;
      Duty duty = context_.has_sponsor() ? make_duty(context_, cached->bytes)
                                         : make_duty_for(context_, cached->bytes, place);
      duty.flags = log_.cast_flags(cached->first);
      caster_.forward(now, duty, context_.self.id, fx);
    }
  }
}

// A VOUCH also counts as an acknowledgement. But a member that has the events, or whose filter matches them
// only since a change, may never send one.
void Retransmitter::send_to_matching_member(Time now, SeqRange events, const EventRef& bytes, Effects& fx) {
  const wire::BatchView batch = wire::view_of(bytes.bytes());
  const std::vector<Audience> audiences = router_.audiences(batch);
  const auto audience = std::ranges::find_if(audiences, [&](const Audience& candidate) {
    return candidate.events.last >= events.first && candidate.events.first <= events.last;
  });
  if (audience == audiences.end()) return log_.complete_unwanted(events, fx);
  std::vector<std::uint64_t> places = audience->places;
  // A target may have matched other members when the batch was published. A parent receives every event.
  if (context_.basic() && wire::begins_for_some(bytes.bytes())) {
    places.clear();
    for (const RingMember& member : context_.receivers()) {
      std::vector<SeqRange> runs;
      if (member.place != context_.own_place())
        static_cast<void>(router_.append_matching_runs(member.place, batch, true, runs));
      if (!runs.empty()) places.push_back(member.place);
    }
    if (places.empty()) return log_.complete_unwanted(events, fx);
  }
  const Audience one{batch.divisible() ? events : audience->events, {places[rng_.index(places.size())]}};
  router_.resend(now, batch, bytes, std::span{&one, 1}, fx);
}

}  // namespace boato
