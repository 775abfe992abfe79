// SPDX-License-Identifier: Apache-2.0
#include "overlay/multicast/selective/voucher.hpp"

#include "overlay/base/mutant.hpp"
#include "overlay/effects/unknown_loss.hpp"
#include "overlay/multicast/base/common.hpp"
#include "overlay/multicast/repair/loss_judge.hpp"
#include "overlay/roster/member_dial.hpp"
#include "overlay/stream/have_codec.hpp"

#include <algorithm>
#include <array>
#include <utility>

namespace boato {

Voucher::Voucher(const MulticastContext& context, LossJudge& judge, Courier& courier, Rng rng)
    : context_{context}, judge_{judge}, courier_{courier}, rng_{rng} {}

Voucher::Watch* Voucher::find(StreamIndex stream) {
  const auto at = std::ranges::find(watches_, stream, &Watch::stream);
  return at == watches_.end() ? nullptr : &*at;
}
const Voucher::Watch* Voucher::find(StreamIndex stream) const {
  const auto at = std::ranges::find(watches_, stream, &Watch::stream);
  return at == watches_.end() ? nullptr : &*at;
}

Seq Voucher::vouched(StreamIndex stream) const {
  const Watch* w = find(stream);
  return w ? w->vouched : Seq{};
}

Seq Voucher::whole_from(StreamIndex stream) const {
  const Watch* w = find(stream);
  return w ? w->whole_from : Seq{};
}

// The numbers below the start are accounted for too, although their events may match.
std::optional<SeqRange> Voucher::filtered_before(StreamIndex stream, Seq event) const {
  SeqRange run{next(whole_from(stream)), seq_before(event)};
  if (run.first <= run.last)
    context_.streams[stream].each_hole(run, [&](SeqRange hole) {
      run.first = next(hole.last);
      return true;
    });
  return run.first <= run.last ? std::optional{run} : std::nullopt;
}

// All members ask the same one: together no more often than it can bear.
Duration Voucher::apart() const {
  return static_cast<std::int64_t>(context_.roster.receivers().size()) * context_.config.vouch_apart;
}
Duration Voucher::rest() const { return std::max(context_.config.vouch_rest, apart()); }

void Voucher::watch(StreamIndex stream) {
  const Stream& s = context_.streams[stream];
  if (s.sparse()) return;
  context_.streams.make_sparse(stream);
  Watch w;
  w.own = s.key().publisher == context_.self.id && s.key().incarnation == context_.self.incarnation;
  w.stream = stream;
  w.filtered = FilteredRuns{context_.ordered()};
  w.vouched = w.whole_from = s.frontier();
  w.every = context_.config.vouch_every;
  watches_.push_back(w);
}

bool Voucher::settled(const Watch& w) const {
  if (is_sure(w)) return true;
  const Stream& s = context_.streams[w.stream];
  if (w.urgent) return false;
  if (!context_.reliable) return s.complete();
  return !w.untold && w.vouched >= w.exists && s.frontier() >= w.exists && s.complete();
}

void Voucher::hear(Time now, StreamIndex stream, Seq upto) {
  Watch* w = find(stream);
  if (!w || upto <= w->exists) return;
  w->exists = upto;
  w->heard_at = now;
  if (!context_.reliable) return;
  news_at_ = std::min(news_at_, now + rng_.jitter(news_every()));
  if (is_sure(*w) || BOATO_MUTANT(224)) return;  // 224: what did not come is not asked for
  if (w->due == never) w->due = now + rng_.jitter(w->every);
  if (context_.lacks_witness()) hurry(now, stream, upto);
}

// If nobody vouches for committed events, the LossJudge must search for them.
void Voucher::expect(Time now, StreamIndex stream, Seq upto) {
  hear(now, stream, upto);
  if (const Watch* w = find(stream); w && w->attempts > 3) hurry(now, stream, upto);
}

Duration Voucher::news_every() const {
  return context_.lacks_witness() ? std::max(context_.config.vouch_after, apart())
                                  : context_.config.news_every;
}

bool Voucher::awaits_questions(Time now) const {
  return context_.lacks_witness() && std::ranges::any_of(watches_, [&](const Watch& w) {
           return w.own && now - w.heard_at < context_.config.vouch_every;
         });
}

// One question is open at a time. A number that an answer has not reached is not asked for again at once,
// because a cause may be forged.
void Voucher::hurry(Time now, StreamIndex stream, Seq awaited) {
  Watch* w = find(stream);
  if (!w || is_sure(*w) || awaited <= std::max(w->answered, w->hurried) ||
      context_.streams[stream].frontier() >= awaited)
    return;
  w->hurried = awaited;
  w->urgent = true;
  if (w->attempts == 0 || w->due == never) w->due = now;
}

void Voucher::pass(Time now, StreamIndex stream, SeqRange events, Bytes causes) {
  Watch* w = find(stream);
  BOATO_CHECK(w != nullptr);
  w->filtered.add(now, context_.streams, {stream, events, {causes.begin(), causes.end()}});
  has_filtered_ = has_filtered_ || w->filtered.has_accounted();
}

std::vector<FilteredRun> Voucher::take_filtered() {
  std::vector<FilteredRun> reached;
  if (!std::exchange(has_filtered_, false)) return reached;
  for (Watch& w : watches_) {
    w.filtered.take_reached(context_.streams[w.stream].frontier(), reached);
    has_filtered_ = has_filtered_ || w.filtered.has_accounted();
  }
  return reached;
}

void Voucher::on_hole(Time now, StreamIndex stream) {
  Watch* w = find(stream);
  if (!w || is_sure(*w) || BOATO_MUTANT(224)) return;
  // Its publisher is heard again, so who has asked in vain need not wait for long.
  const bool asked = w->attempts > 0;
  w->due =
      std::min(w->due, now + rng_.jitter(asked ? context_.config.vouch_again : context_.config.vouch_after));
  // No list skips an event with causes, and an unreliable topic soon reports a hole as a loss.
  const MemberRecord* own = context_.roster.find(context_.self.id);
  if ((context_.causal || !context_.reliable) && own && own->interest == Interest::predicate)
    hurry(now, stream, context_.streams[stream].highest());
}

bool Voucher::give_up_unreliable(Time now, Watch& w, std::vector<Moved>& moved) {
  const Stream& s = context_.streams[w.stream];
  if (w.hole_since != never && now - w.hole_since >= context_.config.give_up_unreliable) {
    lose(now, w, w.hole_below, moved);
    moved.push_back({w.stream, {}});
    w.urgent = false;
    w.attempts = 0;
  }
  if (w.hole_since == never || s.frontier() >= w.hole_below) {
    w.hole_below = s.highest();
    w.hole_since = s.complete() ? never : now;
  }
  w.vouched = s.frontier();
  return settled(w);
}

void Voucher::on_parent(Time now, StreamIndex stream, Seq upto) {
  hear(now, stream, upto);
  if (context_.streams[stream].frontier() < upto) return on_hole(now, stream);
  Watch& w = *find(stream);
  // A parent that is cut off from the publisher repeats an old frontier.
  const LinkInfo* parent = context_.links.parent();
  if (parent && parent->peer == context_.streams[stream].key().publisher) w.whole_at = now;
  w.doubt_since = never;
  w.untold = false;
  w.urgent = w.urgent && upto < w.hurried;
  if (upto >= w.exists) w.attempts = 0;
}

void Voucher::on_refused(Time now, StreamIndex stream, Seq upto) {
  if (Watch* w = find(stream)) w->refused = std::max(w->refused, upto);
  on_hole(now, stream);
}

void Voucher::on_neighbour(Time now) {
  if (watches_.empty() || !context_.reliable) return;
  for (Watch& w : watches_) w.told_all = Seq{};
  news_at_ = std::min(news_at_, now + rng_.jitter(context_.config.vouch_again));
}

void Voucher::on_start(StreamIndex stream, Seq upto) {
  Watch* w = find(stream);
  if (!w) return;
  w->vouched = std::max(w->vouched, upto);
  w->whole_from = std::max(w->whole_from, upto);
}

void Voucher::on_interest(Time now) {
  for (Watch& w : watches_) {
    if (is_sure(w)) continue;
    const Stream& s = context_.streams[w.stream];
    const std::vector<SeqRange> received = w.filtered.on_filter_changed(s);
    if (received.size() > RangeSet::ranges_max) context_.streams.widen(w.stream);
    context_.streams.refit(now, w.stream, received);
    w.vouched = w.whole_from = s.frontier();
    w.answered = w.hurried = {};
    w.resends = false;
    w.untold = true;
    if (w.orphan_since == never) w.doubt_since = std::min(w.doubt_since, now);
    w.attempts = 0;
    w.every = context_.config.vouch_every;
    if (!BOATO_MUTANT(225))  // 225: whether the publisher knows is not asked
      w.due = std::min(w.due, now + rng_.jitter(std::chrono::milliseconds{20}));
  }
}

void Voucher::forget(StreamIndex stream) {
  std::erase_if(watches_, [&](const Watch& w) { return w.stream == stream; });
}

const MemberRecord* Voucher::one_that_has_all(const MemberRecord* asker) {
  const MemberRecord* any = nullptr;
  std::uint64_t seen = 0;
  if (context_.replicas) {
    for (const PeerId& replica : context_.replicas->voters())
      if (const MemberRecord* m = context_.roster.find(replica);
          m && m != asker && replica != context_.self.id && !context_.roster.suspected(replica) &&
          rng_.below(++seen) == 0)
        any = m;
    return any;
  }
  for (const RingMember& m : context_.roster.receivers())
    if (m.record->interest == Interest::everything && m.record->id != context_.self.id &&
        !context_.roster.suspected(m.record->id) && rng_.below(++seen) == 0)
      any = m.record;
  return any;
}

// It may have taken long until its publisher was missed.
Time Voucher::last_came(StreamIndex stream) const {
  Time last{};
  context_.cache.each(context_.slot, stream, {Seq{1}, Seq{~std::uint64_t{0}}}, [&](const CachedBatch& b) {
    last = std::max(last, b.at);
    return true;
  });
  return last;
}

void Voucher::look_for_publisher(Time now, Watch& w) {
  const StreamKey& key = context_.streams[w.stream].key();
  const MemberRecord* publisher = context_.roster.find(key.publisher);
  if (publisher && publisher->incarnation == key.incarnation) {
    if (w.orphan_since == never) return;
    w.orphan_since = w.again_at = never;
    w.seen_again.clear();
    // It may have published meanwhile, and may soon be gone again.
    w.untold = true;
    w.attempts = 0;
    w.due = std::min(w.due, now + rng_.jitter(std::max(context_.config.vouch_again, apart())));
    return;
  }
  if (w.orphan_since != never) return;
  w.orphan_since = now;
  if (context_.has_sponsor())
    return;  // The publisher may be another leaf, and the parent has all that this one has.

  context_.streams.widen(w.stream);
  const Time soon = now + context_.config.again_after +
                    Duration{static_cast<std::int64_t>(
                        rng_.below(static_cast<std::uint64_t>(context_.config.again_spread.count())))};
  // Where nobody has all of it, whoever has some hands it to those that want it, unless another was first.
  w.round = one_that_has_all() ? Round::offer : Round::hand_out;
  w.again_at = w.round == Round::hand_out ? soon : soon + context_.config.vouch_rest;
  if (w.round == Round::hand_out) return;
  // Who answers from now on is shown what came lately, vouched for or not: it may lack some of it.
  if (BOATO_MUTANT(232)) return;
  const Time last = last_came(w.stream);
  context_.cache.each(context_.slot, w.stream, {Seq{1}, w.vouched}, [&](const CachedBatch& b) {
    if (last - b.at > context_.config.again_for) return true;
    w.vouched = Seq{b.first.raw() - 1};
    return false;
  });
  w.due = std::min(w.due, soon);
  w.untold = true;
}

void Voucher::on_member(Time now, const PeerId& peer) {
  for (Watch& w : watches_)
    if (!is_sure(w) && context_.streams[w.stream].key().publisher == peer) look_for_publisher(now, w);
}

void Voucher::on_again(StreamIndex stream, Seq first) {
  Watch* w = find(stream);
  if (w && w->again_at != never && w->round == Round::hand_out &&
      w->seen_again.size() < context_.config.again_batches_max)
    w->seen_again.push_back(first);
}

void Voucher::on_lacked(Time now, StreamIndex stream) {
  Watch* w = find(stream);
  if (w) {
    w->filtered.retry(now, context_.streams);
    has_filtered_ = has_filtered_ || w->filtered.has_accounted();
  }
  // The events of the last answer are here, so the next ones can be requested without a pause.
  if (w && w->resends && context_.streams[stream].frontier() >= w->answered) {
    w->resends = false;
    if (w->answered > w->vouched) w->attempts = 0;
    w->vouched = std::max(w->vouched, w->answered);
    if (!context_.streams[stream].complete() || w->exists > context_.streams[stream].frontier()) w->due = now;
  }
  if (!w || w->orphan_since == never || (w->round == Round::hand_out && w->again_at != never)) return;
  w->round = Round::offer;
  w->again_at = std::min(w->again_at, now + rng_.jitter(context_.config.vouch_every));
}

Voucher::Round Voucher::next_round(Time now, StreamIndex stream) {
  Watch* w = find(stream);
  BOATO_CHECK(w != nullptr);
  w->again_at = now + rng_.jitter(context_.config.vouch_rest);
  return std::exchange(w->round, Round::offer);
}

bool Voucher::was_again(StreamIndex stream, Seq first) const {
  const Watch* w = find(stream);
  return w && std::ranges::find(w->seen_again, first) != w->seen_again.end();
}

// The publisher while its start of this stream is a member; then one that takes everything.
const MemberRecord* Voucher::whom(Time now, Watch& w) {
  look_for_publisher(now, w);
  if (const LinkInfo* parent = context_.has_sponsor() ? context_.links.parent() : nullptr) {
    if (w.attempts == 0 && (!context_.replicas || context_.replicas->has(parent->peer)))
      return context_.roster.find(parent->peer);
    if (context_.replicas && w.attempts < 4) return one_that_has_all();
  }
  // The roster may still list a publisher that is out of reach, and the events of others wait for this
  // answer.
  if ((w.urgent || (context_.ordered() && w.attempts > 1)) && w.attempts % 2 == 1)
    if (const MemberRecord* other = one_that_has_all()) return other;
  return w.orphan_since == never ? context_.roster.find(context_.streams[w.stream].key().publisher)
                                 : one_that_has_all();
}

void Voucher::ask(Time now, Watch& w, Effects& fx, std::vector<Moved>& moved) {
  w.due = never;
  if (context_.has_sponsor()) w.vouched = context_.streams[w.stream].frontier();  // A leaf trusts its parent.
  if (context_.reliable ? settled(w) : give_up_unreliable(now, w, moved)) return;
  // All that was heard of is here. While a stream goes on a question only brings copies of what is on its
  // way, so what relays claim is looked after ever more seldom.
  const Stream& s = context_.streams[w.stream];
  if (!w.untold && !w.urgent && w.orphan_since == never && s.complete() && s.frontier() >= w.exists &&
      w.every < rest()) {
    w.every = std::min(2 * w.every, rest());
    w.due = now + rng_.jitter(w.every);
    return;
  }
  const MemberRecord* to = whom(now, w);
  if (w.attempts == 0) w.received = std::max(s.highest(), w.refused);
  if ((w.attempts > 0 || w.resends || !s.complete()) && give_up(now, w, moved, fx)) return;
  const auto backed_off = [&](Duration d) {
    return rng_.jitter(std::min(d * (1 << std::min<int>(w.attempts, 5)), context_.config.vouch_rest));
  };
  w.due = now +
          (context_.reliable ? backed_off(context_.config.vouch_again) : context_.config.give_up_unreliable);
  if (!context_.reliable) w.urgent = false;
  if (w.attempts == 0) w.asked_since = now;
  w.attempts = static_cast<std::uint8_t>(std::min(w.attempts + 1, 100));
  if (!to) return;
  // Each attempt takes the same route over the ring, on which an outdated roster can drop every answer.
  if (w.attempts % 4 == 0 && to->dialable && !context_.self.is_leaf() && !context_.links.find(to->id) &&
      context_.roster.size() <= context_.config.select_always)
    fx.dial(dial_member(*to));
  question(w, ring_place(to->id), w.untold || w.attempts > 1, fx);
}

// What is missing up to here will not come. What lies between has come, and may have been handed out.
void Voucher::lose(Time now, const Watch& w, Seq upto, std::vector<Moved>& moved, bool expired) {
  const Stream& s = context_.streams[w.stream];
  while (s.frontier() < upto) {
    const Seq last = s.complete() ? upto : Seq{s.above().ranges().front().first.raw() - 1};
    const SeqRange hole{next(s.frontier()), std::min(upto, last)};
    moved.push_back({w.stream, hole, expired});
    context_.streams.skip(now, w.stream, hole.last);
  }
}

// Nobody vouches for the stream, so the LossJudge searches for its missing numbers. Those below a received
// event become a gap. Of later ones, nobody can say whether they matched the filter.
bool Voucher::give_up(Time now, Watch& w, std::vector<Moved>& moved, Effects& fx) {
  const Stream& s = context_.streams[w.stream];
  const bool is_orphan = w.orphan_since != never;
  if (!context_.reliable) return false;
  // NEWS is not signed, so its numbers do not count while the publisher is a member. A leaf has them from its
  // parent, which may have started above them.
  const Seq committed = context_.decided && w.urgent ? w.hurried : Seq{};
  const Seq heard = is_orphan || context_.has_sponsor() ? w.exists : Seq{};
  const Seq known = std::max({s.highest(), w.refused, w.answered, committed, heard});
  const bool has_doubt = is_orphan && w.doubt_since != never && !context_.decided;
  if (known > s.frontier() || has_doubt) {
    const auto verdict = judge_.judge_holes(now, s.tag(), std::max(known, next(s.frontier())));
    if (verdict.upto == Seq{}) return false;
    const Seq upto = std::min(verdict.upto, known);
    lose(now, w,
         context_.decided || verdict.expired || !is_orphan
             ? upto
             : std::min(upto, std::max(w.received, s.highest())),
         moved, verdict.expired);
    const Gone* gone = context_.roster.find_gone(s.key().publisher);
    // A publisher that has left has served each recipient. Replicas receive every event, so if they lack one,
    // the publisher has left without finishing.
    const bool has_finished = gone && (gone->last->flags & wire::flag_leaving) != 0 && !context_.replicas;
    const bool has_unknown_loss = s.frontier() < upto && !has_finished;
    if (has_doubt || has_unknown_loss) {
      std::uint64_t since_us =
          context_.self.wall_us(std::min(std::exchange(w.doubt_since, never), w.whole_at));
      // If the publisher has never confirmed that nothing is missing, the lost events may be older than this
      // process. The incarnation is the publisher's start time.
      if (w.whole_at == Time{}) since_us = std::min(since_us, s.key().incarnation.raw());
      UnknownLoss{LossCause::publisher_gone, context_.tag, since_us}.report(fx);
    }
    std::vector<SeqRange> unknown;
    s.each_hole({next(s.frontier()), upto}, [&](SeqRange hole) {
      unknown.push_back(hole);
      return true;
    });
    for (const SeqRange& hole : unknown) pass(now, w.stream, hole);
    if (!unknown.empty()) w.whole_from = std::max(w.whole_from, upto);
    w.vouched = s.frontier();
    moved.push_back({.stream = w.stream, .has_unknown_loss = has_unknown_loss});
    if (s.frontier() < known || !is_orphan) return false;
  } else if (!is_orphan || now - w.orphan_since < context_.config.vouch_orphans) {
    return false;
  }
  // Nothing is known to be missing. NEWS or the publisher's return makes this member ask again.
  w.urgent = w.untold = false;
  w.attempts = 0;
  w.exists = w.vouched = s.frontier();
  return true;
}

// Says what we have above what was vouched for; `tell`: shows our entry as well.
// The list of runs is limited, so all numbers below `from` are listed as one run.
void Voucher::question(Watch& w, std::uint64_t to, bool tell, Effects& fx, Seq from) {
  // Only the publisher knows whether the stream has gone on, and an answer does not name its sender.
  if (to != ring_place(context_.streams[w.stream].key().publisher)) w.asked_since = w.whole_at;
  // During a long wait, the received events leave the cache. Each answer would bring them again.
  constexpr unsigned long_wait_attempts = 8;
  if (context_.replicas && w.attempts > long_wait_attempts && from == Seq{}) {
    const Stream& s = context_.streams[w.stream];
    std::vector<SeqRange> received{s.above().ranges().begin(), s.above().ranges().end()};
    if (s.frontier() > w.vouched) received.insert(received.begin(), {next(w.vouched), s.frontier()});
    received.resize(std::min(received.size(), RangeSet::ranges_max));
    return send(s.tag(), w.vouched, received, to, tell, fx);
  }
  std::array<SeqRange, RangeSet::ranges_max> held;
  std::size_t count = 0;
  if (from > next(w.vouched)) held[count++] = {next(w.vouched), Seq{from.raw() - 1}};
  context_.cache.each(context_.slot, w.stream, {std::max(from, next(w.vouched)), Seq{~std::uint64_t{0}}},
                      [&](const CachedBatch& b) {
                        const Seq first = std::max(b.first, next(w.vouched));
                        if (count > 0 && next(held[count - 1].last) >= first)
                          held[count - 1].last = std::max(held[count - 1].last, b.last);
                        else if (count < held.size())
                          held[count++] = {first, b.last};
                        else
                          return false;
                        return true;
                      });
  send(context_.streams[w.stream].tag(), w.vouched, std::span{held}.first(count), to, tell, fx);
}

void Voucher::send(StreamTag stream, Seq upto, std::span<const SeqRange> held, std::uint64_t to, bool tell,
                   Effects& fx) {
  const MemberRecord* own = context_.roster.find(context_.self.id);
  if (!own) return;
  std::array<std::byte, have_entry_bytes_max> room;
  HaveWriter writer{room};
  static_cast<void>(writer.add(stream, upto, held));
  const auto link = courier_.toward(to, fx);
  if (!link) return;
  fx.send(*link, Flow::control,
          wire::Vouch{context_.tag, to, context_.own_place(), own->hash, writer.written(), 0},
          tell ? context_.slabs.copy(own->statement()) : EventRef{});
  fx.count(Counter::vouches_asked);
}

void Voucher::on_holder(Time now, StreamIndex stream, std::uint64_t holder, Effects& fx, Seq from) {
  Watch* w = find(stream);
  if (!w || w->own || now - w->shown_at < context_.config.vouch_after) return;  // it will show it again
  w->shown_at = now;
  if (context_.kept) w->vouched = context_.streams[stream].frontier();
  question(*w, holder, true, fx, from);
}

void Voucher::ask_holder(StreamTag stream, Seq upto, std::uint64_t holder, Effects& fx) {
  send(stream, upto, {}, holder, true, fx);
}

void Voucher::on(Time now, const wire::Vouched& m, std::vector<Moved>& moved, const FilteredCauses& causes) {
  HaveReader reader{m.wanted};
  HaveEntry entry;
  const MemberRecord* own = context_.roster.find(context_.self.id);
  if (!reader.next(entry) || !own || own->hash != m.entry) return;
  const auto index = context_.streams.find(entry.tag);
  Watch* w = index ? find(*index) : nullptr;
  if (!w || is_sure(*w) || m.upto < w->vouched || m.upto < entry.upto) return;
  StreamSet& streams = context_.streams;
  const Stream& s = streams[w->stream];
  // It is no longer held where it was published, or kept; whether some of it was ours nobody knows.
  if (entry.upto > w->vouched) lose(now, *w, entry.upto, moved, context_.replicas != nullptr);
  const auto not_ours = [&](std::uint64_t first, std::uint64_t last) {
    while (first <= last) {
      const auto own_causes = causes.find(Seq{first}), later = causes.upper_bound(Seq{first});
      const std::uint64_t upto = later == causes.end() ? last : std::min(last, later->first.raw() - 1);
      pass(now, w->stream, {Seq{first}, Seq{upto}},
           own_causes == causes.end() ? Bytes{} : own_causes->second);
      if (upto == last) return;
      first = upto + 1;
    }
  };
  std::uint64_t from = entry.upto.raw() + 1;
  Seq missing{};
  for (const SeqRange& run : entry.runs) {
    if (run.last > m.upto) return;
    not_ours(from, run.first.raw() - 1);
    from = run.last.raw() + 1;
    if (missing == Seq{} && !s.accounted(run) && !BOATO_MUTANT(226)) missing = run.first;
  }
  not_ours(from, m.upto.raw());
  if (BOATO_MUTANT(226)) streams.skip(now, w->stream, m.upto);  // 226: believes itself complete
  const Seq before = w->vouched;
  // Less than that if the stream holds too many runs to account for more.
  w->vouched =
      std::max(w->vouched, std::min(s.frontier(), missing == Seq{} ? m.upto : Seq{missing.raw() - 1}));
  const bool more = m.upto < w->exists && w->vouched > before;  // than one answer has room for
  w->exists = std::max(w->exists, m.upto);
  w->untold = w->urgent = false;
  w->resends = missing != Seq{};
  if (std::exchange(w->answered, m.upto) < m.upto) w->hurried = {};
  if (missing != Seq{}) w->doubt_since = std::min(w->doubt_since, w->whole_at);
  if (missing == Seq{} && s.frontier() >= m.upto && !more) {
    w->doubt_since = never;
    if (w->orphan_since == never) w->whole_at = w->asked_since;
  }
  // An heir of the publisher that cannot help us on is as good as none, and so is such a parent.
  const bool is_stuck_leaf = context_.has_sponsor() && s.frontier() < w->exists;
  if ((w->orphan_since == never && !is_stuck_leaf) || w->vouched > before) w->attempts = 0;
  w->every = missing == Seq{} ? std::min(2 * w->every, rest()) : context_.config.vouch_every;
  w->due = missing != Seq{}                ? now + rng_.jitter(context_.config.vouch_again)
           : s.frontier() < m.upto || more ? now + rng_.jitter(context_.config.vouch_after)
           : settled(*w)                   ? never
                                           : now + rng_.jitter(w->every);
  if (!context_.reliable && w->hole_since != never)
    w->due = std::min(w->due, w->hole_since + context_.config.give_up_unreliable);
  moved.push_back({w->stream, {}});
}

// While a stream goes on some neighbours are told, other ones each time; all of them once it stands still.
void Voucher::tell_news(Time now, Mesh& mesh, Effects& fx) {
  news_at_ = never;
  const auto links = mesh.links();
  const std::size_t from = links.empty() ? 0 : rng_.index(links.size());
  for (std::size_t i = 0; i < links.size(); ++i) {
    const LinkId link = links[(from + i) % links.size()];
    if (const LinkInfo* info = context_.links.find(link); info && !context_.takes_sparse(info->flags))
      continue;
    wire::News news{context_.tag, {}};
    for (const Watch& w : watches_) {
      const bool goes_on = w.exists > w.told;
      if (goes_on ? i >= context_.config.have_tell : w.exists <= w.told_all) continue;
      if (mesh.known(link, w.stream) >= w.exists || news.streams.full() ||
          !context_.streams[w.stream].named())
        continue;
      const StreamKey& key = context_.streams[w.stream].key();
      news.streams.push_back({key.publisher, key.incarnation, w.exists});
      mesh.knows(link, w.stream, w.exists);
    }
    if (!news.streams.empty()) fx.send(link, Flow::control, news);
  }
  bool more = false;
  for (Watch& w : watches_) {
    if (w.exists > w.told)
      more = true;
    else
      w.told_all = w.exists;
    w.told = w.exists;
  }
  if (more) news_at_ = now + rng_.jitter(news_every());
}

Time Voucher::next_deadline() const {
  Time soonest = news_at_;
  for (const Watch& w : watches_) soonest = std::min({soonest, w.due, w.again_at});
  return soonest;
}

void Voucher::on_deadline(Time now, bool asking, Mesh& mesh, Effects& fx, std::vector<Moved>& moved) {
  if (news_at_ <= now) tell_news(now, mesh, fx);
  for (Watch& w : watches_) {
    if (w.again_at <= now) {
      w.again_at = never;
      again_.push_back(w.stream);
    }
    if (w.due > now) continue;
    // The answer would repeat the events that are arriving. Rare requests remain, because a transfer may
    // never end.
    const bool is_arriving =
        context_.links.is_receiving(context_.tag) && context_.streams[w.stream].complete();
    if (asking && (!is_arriving || rng_.below(64) == 0))
      ask(now, w, fx, moved);
    else
      w.due = now + rng_.jitter(context_.config.vouch_every);
  }
}

void Voucher::check_invariants() const {
  for (const Watch& w : watches_) {
    BOATO_CHECK(w.stream.raw() < context_.streams.slots() && context_.streams[w.stream].sparse());
    BOATO_CHECK(w.vouched <= context_.streams[w.stream].frontier());
  }
}

}  // namespace boato
