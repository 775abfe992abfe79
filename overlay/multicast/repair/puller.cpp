// SPDX-License-Identifier: Apache-2.0
#include "overlay/multicast/repair/puller.hpp"

#include "overlay/base/mutant.hpp"
#include "overlay/effects/thin_path.hpp"
#include "overlay/multicast/base/common.hpp"
#include "overlay/multicast/repair/loss_judge.hpp"
#include "overlay/multicast/repair/retirement.hpp"
#include "overlay/roster/member_dial.hpp"
#include "overlay/stream/have_codec.hpp"

#include <algorithm>
#include <array>
#include <utility>

namespace boato {
namespace {

// After so many requests, the LossJudge has asked every peer that it can reach.
constexpr std::uint32_t eager_pulls_max = 60;

// A congested peer's events and answers may wait for their turn before their first byte leaves.
Duration congestion_wait(const LinkInfo* link) {
  return std::chrono::seconds{link && may_be_thin(*link) && (link->congested || link->peer_congested) ? 3
                                                                                                      : 0};
}

Duration wait_for_transfer(const MulticastConfig& config) {
  return config.repair_wait_max == Duration{0} ? config.transfer_wait_max
                                               : std::min(config.transfer_wait_max, config.repair_wait_max);
}

}  // namespace

Puller::Puller(const MulticastContext& context, LossJudge& judge, Rng rng)
    : context_{context},
      judge_{judge},
      rng_{rng},
      bulk_{context.config},
      spread_{context.config.spread_at_first} {}

Puller::Hole* Puller::find(StreamIndex stream) {
  const auto at = std::ranges::find(holes_, stream, &Hole::stream);
  return at == holes_.end() ? nullptr : &*at;
}

Duration Puller::for_bulk(Time now) const { return bulk_.time_to_spread(now, context_.receivers().size()); }

Duration Puller::wait_for(Time now, LinkId link) const {
  const LinkInfo* info = context_.links.find(link);
  if (const Duration wait = congestion_wait(info); wait > Duration{0} && context_.reliable)
    return wait + for_bulk(now);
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
  if (unconfirmed_.repeats(context_.streams[stream].tag(), from.peer, upto)) return;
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
                    .source = from});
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
    hole->since = now;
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

void Puller::on_expired(Time now, StreamIndex stream, Seq floor) {
  Hole* hole = find(stream);
  if (!hole || floor <= context_.streams[stream].frontier()) return;
  hole->due = std::min(hole->due, now);
}

void Puller::forget(StreamIndex stream) {
  std::erase_if(holes_, [&](const Hole& h) { return h.stream == stream; });
}

void Puller::stop() {
  holes_.clear();
  speakers_.clear();
  heard_due_ = heard_put_off_ = never;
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
  const Duration back_off =
      hole.attempts < 4 ? Duration{0} : std::chrono::seconds{hole.attempts < eager_pulls_max ? 1 : 5};
  if (candidates_.empty()) {
    hole.due = now + rng_.jitter(context_.config.pull_again + std::chrono::seconds{1});
    return;
  }
  hole.asked = candidates_[rng_.index(candidates_.size())];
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
  hole.due = now + rng_.jitter(3 * link->rtt / 2 + context_.config.pull_again + back_off +
                               congestion_wait(link) + for_bulk(now));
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

// A hole below a received event is not behind it in a queue, so only an answer can bring those events.
bool Puller::is_arriving(Time now, const Hole& hole) const {
  if (hole.answered || now - hole.since >= wait_for_transfer(context_.config)) return false;
  if (context_.streams[hole.stream].complete()) return context_.links.is_receiving(context_.tag);
  const LinkInfo* asked = context_.links.find(hole.asked);
  return asked && asked->transfer.has_repairs && asked->transfer.brings(context_.tag);
}

// An unreliable topic repairs nothing, and waits only for events that are on their way.
bool Puller::give_up(Time now, Hole& hole, const WarmLinks& warm, Effects& fx, std::vector<Lost>& lost) {
  const Stream& s = context_.streams[hole.stream];
  LossJudge::Verdict verdict;
  if (context_.reliable) {
    const Seq known = std::max(s.highest(), reportable(hole.hearsay, hole.target, warm));
    // A false claim can name any number, so the judge looks only at its beginning.
    const Seq plausible = std::max(known, Seq{s.highest().raw() + context_.config.pull_numbers_max});
    verdict = judge_.judge_holes(now, s.tag(), std::min(hole.target, plausible));
    if (verdict.upto > known && !verdict.expired) {
      fx.drop(DropReason::unconfirmed, context_.tag, s.key().publisher, hole.target.raw() - known.raw());
      unconfirmed_.add(s.tag(), hole.target, hole.hearsay, fx);
      verdict.upto = hole.target = known;
      hole.snapshot = std::min(hole.snapshot, known);
    }
  } else if (hole.since + context_.config.give_up_unreliable <= now) {
    verdict.upto = s.above().empty() ? hole.target : std::min(hole.target, s.above().ranges().front().first);
  }
  if (verdict.upto <= s.frontier()) return hole.target <= s.frontier();
  s.each_hole({next(s.frontier()), verdict.upto}, [&](SeqRange range) {
    lost.push_back({hole.stream, range, verdict.expired, s.key()});
    return true;
  });
  hole.since = now;
  hole.oldest = lost.back().range.last;
  hole.due = now + context_.config.pull_after;
  return true;
}

void Puller::on_deadline(Time now, const Mesh& mesh, const WarmLinks& warm, Effects& fx,
                         std::vector<Lost>& lost) {
  if (heard_due_ <= now && context_.links.is_receiving(context_.tag) &&
      now - (heard_put_off_ = std::min(heard_put_off_, now)) < wait_for_transfer(context_.config))
    heard_due_ = now + context_.config.pull_again;
  if (heard_due_ <= now) {
    heard_put_off_ = never;
    give_up_heard(now, warm, fx, lost);
    ask_heard(now, warm, fx);
  }
  for (std::size_t i = 0; i < holes_.size(); ++i) {
    Hole& hole = holes_[i];
    if (hole.due > now) continue;
    const Stream& s = context_.streams[hole.stream];
    if (context_.kept && left_to_replica_ &&
        left_to_replica_(
            now, s.tag(),
            {next(s.frontier()), std::max(s.highest(), reportable(hole.hearsay, hole.target, warm))},
            hole.attempts)) {
      hole.due = now + context_.config.pull_again;
    } else if (is_arriving(now, hole)) {
      hole.due = now + rng_.jitter(2 * context_.config.pull_again);
    } else if (give_up(now, hole, warm, fx, lost)) {
      if (hole.target <= context_.streams[hole.stream].frontier())
        holes_.erase(holes_.begin() + static_cast<std::ptrdiff_t>(i--));
    } else if (context_.reliable) {
      ask(now, hole, mesh, warm, fx);
    } else {
      hole.due = hole.since + context_.config.give_up_unreliable;
    }
  }
}

std::uint64_t Puller::events_coming() const {
  std::uint64_t sum = 0;
  for (const Hole& hole : holes_)
    if (hole.asked != LinkId{} && hole.attempts < 4)
      context_.streams[hole.stream].each_hole({Seq{1}, hole.target}, [&](SeqRange range) {
        sum += range.count();
        return true;
      });
  return sum;
}

void Puller::check_invariants() const {
  for (const Hole& hole : holes_)
    BOATO_CHECK(hole.due != never && hole.stream.raw() < context_.streams.slots());
}

}  // namespace boato
