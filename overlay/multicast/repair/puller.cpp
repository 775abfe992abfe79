// SPDX-License-Identifier: Apache-2.0
#include "overlay/multicast/repair/puller.hpp"

#include "overlay/base/mutant.hpp"
#include "overlay/roster/member_dial.hpp"
#include "overlay/stream/have_codec.hpp"

#include <algorithm>
#include <array>
#include <utility>

namespace boato {
namespace {

constexpr std::uint8_t asked_in_vain = 4;        // members, before a hole is passed over
constexpr std::uint8_t asked_for_forgotten = 8;  // some 5 s
constexpr Duration deferred_max = std::chrono::minutes{10};

// The holes behind the first one that each PULL since `asked_since` has also requested. Waiting for each of
// them in turn would stall the stream for a minute per hole.
void add_holes_asked_along(const MulticastContext& context, StreamIndex index, Seq asked_upto,
                           Time asked_since, std::vector<Puller::Lost>& lost) {
  const Stream& stream = context.streams[index];
  std::uint64_t numbers = 0;
  stream.each_hole({next(stream.frontier()), stream.highest()}, [&](SeqRange hole) {
    const CachedBatch* above = context.cache.find(context.slot, index, next(hole.last));
    numbers += hole.count();
    if (hole.last > asked_upto || (above && above->at > asked_since) ||
        numbers > context.config.pull_numbers_max)
      return false;
    if (hole.first > next(stream.frontier()))
      lost.push_back({index, hole, Puller::Lost::Why::in_vain, stream.key()});
    return true;
  });
}

}  // namespace

Puller::Puller(const MulticastContext& context, Rng rng)
    : context_{context}, rng_{rng}, bulk_{context.config}, spread_{context.config.spread_at_first} {}

Puller::Hole* Puller::find(StreamIndex stream) {
  const auto at = std::ranges::find(holes_, stream, &Hole::stream);
  return at == holes_.end() ? nullptr : &*at;
}

Duration Puller::for_bulk(Time now) const { return bulk_.time_to_spread(now, context_.receivers().size()); }

Duration Puller::wait_for(Time now, LinkId link) const {
  const LinkInfo* info = context_.links.find(link);
  // What a neighbour has may have no number yet, and comes with it. Whoever has heard the number asks soon.
  if (context_.centralised && !context_.kept && info) return for_bulk(now) + context_.config.pull_after_max;
  return for_bulk(now) + std::max({context_.config.pull_after,
                                   (info ? info->rtt : Duration{0}) + std::chrono::milliseconds{20},
                                   std::min(context_.config.pull_after_max, 2 * spread_)});
}

// A hole that the tree filled before it was asked for: so late its copies come behind the first word of them.
// Up at once, down slowly: a question too early costs a copy, one too late some milliseconds.
void Puller::learn_spread(Duration late) { spread_ = std::max(late, spread_ - (spread_ - late) / 8); }

void Puller::wanted(Time now, StreamIndex stream, Seq upto, LinkId from) {
  if (Hole* hole = extend(now, stream, upto, from)) hole->hearsay.prove(upto);
}

void Puller::claimed(Time now, StreamIndex stream, Seq upto, const LinkInfo& from) {
  if (Hole* hole = extend(now, stream, upto, from.id)) hole->hearsay.claim(ring_place(from.peer), upto);
}

// The only other member is believed, because nobody could confirm its word.
Seq Puller::reportable(const Hearsay& hearsay, Seq claimed, const WarmLinks& warm) {
  return warm.all().size() <= 1 ? claimed : std::min(claimed, hearsay.confirmed());
}

Puller::Hole* Puller::extend(Time now, StreamIndex stream, Seq upto, LinkId from) {
  if (BOATO_MUTANT(205)) return nullptr;  // holes are never asked for
  if (Hole* hole = find(stream)) {
    hole->target = std::max(hole->target, upto);
    hole->source = from;
    if (context_.centralised && hole->attempts == 0)
      hole->due = std::min(hole->due, now + rng_.jitter(wait_for(now, from)));
    return hole;
  }
  const Stream& s = context_.streams[stream];
  if (s.accounted(SeqRange{Seq{1}, upto})) return nullptr;
  holes_.push_back({.stream = stream,
                    .target = upto,
                    .snapshot = upto,
                    .due = now + rng_.jitter(wait_for(now, from)),
                    .since = now,
                    .oldest = s.frontier(),
                    .source = from,
                    .looked = now});
  return &holes_.back();
}

void Puller::on_progress(Time now, StreamIndex stream) {
  Hole* hole = find(stream);
  if (!hole) return;
  const Stream& s = context_.streams[stream];
  if (s.frontier() >= hole->target) {
    if (hole->attempts == 0) learn_spread(now - hole->since);
    holes_.erase(holes_.begin() + (hole - holes_.data()));
    return;
  }
  if (s.frontier() > hole->oldest) {  // the oldest hole has closed: another one is the oldest now
    hole->oldest = s.frontier();
    hole->since = hole->looked = now;
    hole->excused = hole->deferred = Duration{0};
    hole->attempts = 0;
  }
}

void Puller::on_answered(Time now, LinkId link, bool fresh) {
  for (Hole& hole : holes_) {
    // An answer that moved nothing is asked for again at the usual pace.
    if (hole.asked != link || context_.streams[hole.stream].frontier() <= hole.asked_at) continue;
    hole.answered = true;
    hole.attempts = 0;
    hole.due = std::min(hole.due, now);
  }
  if (fresh && heard_due_ != never) heard_due_ = std::min(heard_due_, now);
}

void Puller::on_have_not(Time now, StreamIndex stream, LinkId link) {
  Hole* hole = find(stream);
  if (hole && hole->asked == link && hole->attempts < 4) hole->due = std::min(hole->due, now);
}

void Puller::on_busy(Time now, LinkId link) {
  for (Hole& hole : holes_) {
    if (hole.asked != link) continue;
    const Duration more = std::min(now - hole.since, deferred_max - hole.deferred);
    hole.deferred += more;
    hole.since += more;
  }
}

void Puller::on_expired(Time now, StreamIndex stream, Seq floor) {
  Hole* hole = find(stream);
  if (!hole || floor <= context_.streams[stream].frontier()) return;
  hole->expired = std::max(hole->expired, std::min(floor, hole->target));
  hole->due = std::min(hole->due, now);
}

void Puller::on_forgotten(StreamIndex stream, Seq floor) {
  if (Hole* hole = find(stream)) hole->forgotten = std::max(hole->forgotten, std::min(floor, hole->target));
}

void Puller::on_not_owed(StreamIndex stream, Seq upto) {
  Hole* hole = find(stream);
  if (hole) hole->not_owed = std::max(hole->not_owed, upto);
}

void Puller::forget(StreamIndex stream) {
  std::erase_if(holes_, [&](const Hole& h) { return h.stream == stream; });
}

Time Puller::next_deadline() const {
  Time soonest = heard_due_;
  for (const Hole& hole : holes_) soonest = std::min(soonest, hole.due);
  return soonest;
}

void Puller::consider_replicas() {
  if (!context_.replicas) return;
  for (const PeerId& replica : context_.replicas->voters())
    if (const LinkInfo* link = context_.links.find(replica)) candidates_.push_back(link->id);
}

void Puller::consider_warm(const WarmLinks& warm) {
  for (const WarmLink& w : warm.all()) candidates_.push_back(w.link);
}

void Puller::ask(Time now, Hole& hole, const Mesh& mesh, const WarmLinks& warm, Effects& fx) {
  const Stream& s = context_.streams[hole.stream];
  // Whom: neighbours that are known to have it; else who spoke of it; else any member we are linked to.
  // Neighbours with later numbers may lack the same ones: after three questions in vain every second one goes
  // to any member we are linked to, and of those every second one to the publisher.
  const bool go_on = std::exchange(hole.answered, false) && context_.links.find(hole.asked);
  const bool widen = hole.attempts > 2 && hole.attempts % 2 == 1;
  const LinkInfo* publisher = context_.links.find(s.key().publisher);
  candidates_.clear();
  if (go_on)
    candidates_.push_back(hole.asked);
  else if (context_.replicas && (hole.attempts % 2 == 1 || (s.sparse() && hole.attempts % 4 == 0))) {
    // What nobody has in memory any more they have, and what others did not want.
    consider_replicas();
    if (s.sparse() && publisher) candidates_.push_back(publisher->id);
  } else if (widen && publisher && hole.attempts % 4 == 3)
    candidates_.push_back(publisher->id);
  else if (widen)
    consider_warm(warm);
  else
    mesh.holders(hole.stream, next(s.frontier()), candidates_);
  std::erase_if(candidates_, [&](LinkId link) {
    const LinkInfo* info = context_.links.find(link);
    return !info || info->lagging || (link == hole.asked && candidates_.size() > 1);
  });
  if (candidates_.empty() && hole.source != hole.asked && context_.links.find(hole.source))
    candidates_.push_back(hole.source);
  if (candidates_.empty())
    for (const WarmLink& w : warm.all())
      if (w.link != hole.asked) candidates_.push_back(w.link);
  if (candidates_.empty() && context_.links.find(hole.source)) candidates_.push_back(hole.source);
  const auto is_far = [&](LinkId id) {
    const LinkInfo* info = context_.links.find(id);
    return !info || info->other_site;
  };
  const bool has_near = !std::ranges::all_of(candidates_, is_far);
  // The events are probably on the long link. If not, one member fetches them for its site.
  const Duration far_after = context_.config.pull_after_far * (context_.fetches_for_site() ? 1 : 4);
  const bool stays_near = !go_on && context_.sites().in_use() && now - hole.since < far_after;
  if (has_near && (hole.attempts < 2 || stays_near)) std::erase_if(candidates_, is_far);
  if (!has_near && stays_near) {
    hole.due = now + rng_.jitter(context_.config.pull_after_far / 4);
    return;
  }

  ++hole.attempts;
  if (candidates_.empty() || hole.attempts > 3) look_further(s.key().publisher, hole.attempts, fx);
  const Duration back_off = hole.attempts < 4 ? Duration{0} : std::chrono::seconds{1};
  if (candidates_.empty()) {
    hole.due = now + rng_.jitter(context_.config.pull_again + std::chrono::seconds{1});
    return;
  }
  hole.asked = candidates_[rng_.below(candidates_.size())];
  const LinkInfo* link = context_.links.find(hole.asked);

  std::array<SeqRange, RangeSet::ranges_max> ranges;
  std::size_t count = 0;
  std::uint64_t numbers = 0;
  s.each_hole(SeqRange{next(s.frontier()), hole.snapshot}, [&](SeqRange range) {
    const std::uint64_t room = context_.config.pull_numbers_max - numbers;
    if (range.count() > room) range.last = Seq{range.first.raw() + room - 1};
    ranges[count++] = range;
    numbers += range.count();
    return numbers < context_.config.pull_numbers_max && count < ranges.size();
  });
  if (count > 0) {
    std::array<std::byte, have_entry_bytes_max> room;
    HaveWriter writer{room};
    static_cast<void>(writer.add(s.tag(), s.frontier(), std::span{ranges.data(), count}));
    fx.send(hole.asked, Flow::control, wire::Pull{context_.tag, writer.written()});
    fx.count(Counter::pulls_sent);
  }
  hole.snapshot = hole.target;
  hole.asked_at = s.frontier();
  hole.due = now + rng_.jitter(3 * link->rtt / 2 + context_.config.pull_again + back_off + for_bulk(now));
  if (BOATO_MUTANT(210)) hole.due = now + std::chrono::hours{1};  // a question without an answer is the last
}

// Nobody we are linked to gives it: somebody we are not linked to may, and now and then the publisher is
// tried.
void Puller::look_further(const PeerId& publisher, std::uint32_t attempts, Effects& fx) {
  const auto dial = [&](const MemberRecord* member) {
    if (!member || !member->dialable || context_.links.find(member->id)) return false;
    fx.dial(dial_member(*member));
    return true;
  };
  if (attempts % 4 == 0 && publisher != context_.self.id && dial(context_.roster.find(publisher))) return;
  for (int attempt = 0; attempt < 4; ++attempt)
    if (dial(context_.roster.random(rng_, context_.self.id))) return;
}

void Puller::put_off(Time now) {
  const Duration again = context_.config.pull_again;
  for (Hole& hole : holes_) {
    const bool stands = now - hole.since > 8 * again;  // whoever sends without end keeps nobody from asking
    if (hole.due <= now && hole.attempts > 0 && !hole.answered && !stands) hole.due = now + again;
  }
}

// Time in which we were cut off from all, or did not run, is no time of asking in vain: others keep what we
// miss for as long as the topic retains.
void Puller::excuse(Time now, Hole& hole, bool alone) const {
  const Time looked = std::exchange(hole.looked, now);
  if (BOATO_MUTANT(212)) return;  // gives up what it could not ask for
  const Duration idle = now - (alone ? looked : std::max(looked, hole.due));
  const Duration more = std::min(idle, context_.retention - hole.excused);
  hole.excused += more;
  hole.since += more;
}

void Puller::on_deadline(Time now, const Mesh& mesh, const WarmLinks& warm, Effects& fx,
                         std::vector<Lost>& lost) {
  if (heard_due_ <= now) {
    give_up_heard(now, warm, fx, lost);
    ask_heard(now, warm, fx);
  }
  const Duration usual_patience =
      context_.reliable ? context_.config.give_up_after : context_.config.give_up_unreliable;
  for (std::size_t i = 0; i < holes_.size(); ++i) {
    Hole& hole = holes_[i];
    if (hole.due > now) continue;
    excuse(now, hole, warm.all().empty());
    const Stream& s = context_.streams[hole.stream];
    const Duration patience =
        context_.decided && s.sparse() ? context_.config.vouch_committed : usual_patience;
    // The first hole, as far as it lies at or below `gone`.
    const auto give_up = [&](Seq gone, Lost::Why why) {
      const Seq upto =
          std::min(gone, s.above().empty() ? gone : Seq{s.above().ranges().front().first.raw() - 1});
      if (upto > s.frontier()) lost.push_back({hole.stream, {next(s.frontier()), upto}, why, s.key()});
      hole.since = now;
      hole.oldest = upto;
      hole.due = now + context_.config.pull_after;
    };
    if (hole.attempts >= asked_for_forgotten) hole.hopeless = hole.forgotten;
    if (hole.expired > s.frontier()) {
      give_up(hole.expired, Lost::Why::expired);
    } else if (hole.attempts >= asked_in_vain && hole.not_owed > s.frontier() && !s.begun()) {
      // Clocks may be wrong: what somebody has is taken all the same.
      give_up(hole.not_owed, Lost::Why::before_us);
    } else if (hole.hopeless > s.frontier()) {
      give_up(hole.hopeless, Lost::Why::in_vain);
    } else if (hole.since + patience <= now) {
      const Seq known = std::max(
          s.highest(), context_.reliable ? reportable(hole.hearsay, hole.target, warm) : hole.target);
      if (known < hole.target)
        fx.drop(DropReason::unconfirmed, context_.tag, s.key().publisher, hole.target.raw() - known.raw());
      hole.target = std::min(hole.target, known);
      hole.snapshot = std::min(hole.snapshot, known);
      const Time asked_since = hole.since + patience / 4;
      give_up(hole.target, Lost::Why::in_vain);
      if (context_.reliable) add_holes_asked_along(context_, hole.stream, hole.target, asked_since, lost);
      if (hole.target <= s.frontier()) holes_.erase(holes_.begin() + static_cast<std::ptrdiff_t>(i--));
    } else if (context_.reliable) {
      ask(now, hole, mesh, warm, fx);
    } else {
      hole.due = hole.since + patience;
    }
  }
}

void Puller::check_invariants() const {
  for (const Hole& hole : holes_)
    BOATO_CHECK(hole.due != never && hole.stream.raw() < context_.streams.slots());
}

}  // namespace boato
