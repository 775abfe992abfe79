// SPDX-License-Identifier: Apache-2.0
#include "overlay/past/reader.hpp"

#include "overlay/base/mutant.hpp"
#include "overlay/past/spans.hpp"
#include "overlay/wire/event_topic.hpp"
#include "overlay/wire/placeholder.hpp"

#include <algorithm>

namespace boato {
namespace {

constexpr Duration soon = std::chrono::milliseconds{1};  // another turn: nothing loops within one

Seq before(Seq seq) { return Seq{seq.raw() - 1}; }

}  // namespace

// --- streams

PastReader::Track* PastReader::find(const StreamKey& key) {
  const auto at = tracks_.find(key);
  return at == tracks_.end() ? nullptr : &at->second;
}

std::vector<PastReader::Track*> PastReader::next_open(Time now) const {
  std::vector<Track*> tracks;
  std::size_t due = 0;
  for (const auto& [key, track] : open_) {
    tracks.push_back(track);
    if (track->due <= now && !track->after && ++due > 4 * context_.config.spans_max) break;
  }
  return tracks;
}

// Null: no room.
PastReader::Track* PastReader::make(Time now, const StreamKey& key, Seq start) {
  if (tracks_.size() >= context_.config.streams_max) return nullptr;
  Track fresh;
  fresh.key = key;
  fresh.tag = wire::stream_tag(*context_.self.crypto, context_.topic, key.publisher, key.incarnation);
  const auto met = unnamed_.find(fresh.tag);
  // What the topic had when the reader began is before `now`, whoever keeps it by then.
  if (met != unnamed_.end() && begins_now()) start = std::max(start, met->second.upto);
  fresh.start = fresh.done = fresh.want = fresh.known = start;
  Track* const at = &tracks_.emplace(key, fresh).first->second;
  if (context_.causal) names_.emplace(fresh.tag, key);
  strange_.erase(fresh.tag);
  if (met != unnamed_.end()) {
    mark(*at, met->second.upto);
    know(now, *at, met->second.upto);
    unnamed_.erase(met);
  }
  return at;
}

// The past reaches up to here.
void PastReader::mark(Track& t, Seq upto) {
  if (live_ || upto <= t.mark) return;
  const bool was = t.done < t.mark;
  t.mark = upto;
  if (!was && t.done < t.mark) ++behind_;
}

void PastReader::know(Time now, Track& t, Seq upto) {
  t.known = std::max(t.known, upto);
  if (place_ == 0) want(now, t, t.known, live_ ? context_.config.hole_wait : Duration{0});
}

void PastReader::want(Time now, Track& t, Seq upto, Duration after) {
  upto = limited(t, upto);
  if (upto <= t.want) return;
  const bool was = t.want > t.done;
  t.want = upto;
  if (t.want <= t.done || was) return;
  open_.emplace(t.key, &t);
  t.since = now;
  t.due = now + after;
  wake(t.due);
}

void PastReader::pass(Time now, Track& t, Seq upto) {
  BOATO_CHECK(upto > t.done);
  if (t.done < t.mark && t.mark <= upto) --behind_;
  const bool was = t.want > t.done;
  t.done = upto;
  t.want = std::max(t.want, upto);
  t.known = std::max(t.known, upto);
  t.absent_at.reset();
  if (t.ahead <= next(upto)) t.ahead = Seq{};
  if (context_.causal) moved_.push_back(t.tag);
  if (!was) return;
  if (t.want > t.done) {
    t.since = t.due = now;
    return wake(now + soon);
  }
  open_.erase(t.key);
  t.since = t.due = never;
}

// --- handing out

void PastReader::take(Time now, Track& t, const wire::BatchView& batch, const EventRef& bytes,
                      std::uint8_t hops, Effects& fx) {
  if (std::exchange(lacks_stream_, false)) fx.tell({TopicNotice::Kind::absent, context_.tag, {}, 0, {}, id_});
  const Seq first = next(t.done), last = limited(t, batch.last());
  Delivery out{.topic = context_.tag,
               .batch = bytes,
               .index = static_cast<std::uint16_t>(first.raw() - batch.first.raw()),
               .count = static_cast<std::uint16_t>(last.raw() - t.done.raw()),
               .hops = hops,
               .reader = id_};
  if (context_.inside)
    context_.inside->push_back(std::move(out));
  else
    fx.deliver(std::move(out));
  if (context_.causal)
    context_.causal->handed(now, t.tag, last,
                            first == batch.first ? wire::causes_of(bytes.bytes()) : Bytes{});
  pass(now, t, last);
}

void PastReader::tell_gap(Time now, Track& t, Seq upto, GapReason reason, Effects& fx) {
  upto = limited(t, upto);
  if (!context_.inside)
    fx.deliver(GapNotice{context_.tag, t.key.publisher, t.key.incarnation, next(t.done), upto, reason,
                         Order::fifo, id_});
  pass(now, t, upto);
}

void PastReader::on_live(Time now, const wire::BatchView& batch, const EventRef& bytes, std::uint8_t hops,
                         Effects& fx, const Stream* partly) {
  if (!begun_) return;
  const StreamKey key{batch.publisher, batch.incarnation};
  Track* t = find(key);
  if (!t && bounded_) return;
  if (!t && !sure(now)) {  // a replica may know how much of it lies before
    const auto same = std::ranges::find_if(early_, [&](const StreamSpan& s) {
      return s.publisher == key.publisher && s.incarnation == key.incarnation;
    });
    if (same != early_.end())
      same->upto = std::max(same->upto, batch.last());
    else if (early_.size() < context_.config.streams_max)
      early_.push_back({key.publisher, key.incarnation, {}, batch.last()});
    return;
  }
  if (!t) t = make(now, key, Seq{});
  if (!t) {
    if (!context_.inside)
      fx.tell({TopicNotice::Kind::reader_limit, context_.tag, key.publisher, 0,
               "events are dropped: a history or durable subscription can read at most " +
                   std::to_string(context_.config.streams_max) + " streams",
               id_});
    return fx.drop(DropReason::streams_full, context_.tag, key.publisher, batch.count);
  }
  if (limited(*t, batch.last()) <= t->done) return;
  // All that has come was taken, so nothing between is ours. Below the first it may be that the topic began
  // later than the reader does.
  if (partly && !bounded_ && room_ && t->done > t->start && t->known == t->done &&
      batch.first > next(t->done) && partly->accounted(SeqRange{next(t->done), before(batch.first)}))
    tell_gap(now, *t, before(batch.first), GapReason::not_for_you, fx);
  if (BOATO_MUTANT(407) && batch.first > next(t->done))
    pass(now, *t, before(batch.first));  // a hole at the seam
  if (!room_ || batch.first > next(t->done) || waits(now, *t, bytes)) {
    hold(*t, batch.first, bytes, hops);
    return know(now, *t, batch.last());
  }
  take(now, *t, batch, bytes, hops, fx);
  look(now, fx);
}

void PastReader::take_value(const wire::BatchView& batch, const EventRef& bytes, std::uint64_t index,
                            Effects& fx) {
  if (index >= batch.count) return;
  wire::EventCursor cursor{batch.events};
  wire::EventView event;
  for (std::uint64_t i = 0; i <= index && cursor.next(event); ++i) {
  }
  wire::EventExt ext;
  if (wire::decode_ext(event.ext, ext)) start_.after = std::max(start_.after, wire::value_key(ext));
  const Seq seq{batch.first.raw() + index};
  const StreamKey key{batch.publisher, batch.incarnation};
  const Track* t = find(key);
  if (!t || seq > t->start || !valued_.emplace(key, seq).second) return;  // what is newer comes in its turn
  fx.deliver(Delivery{.topic = context_.tag,
                      .batch = bytes,
                      .index = static_cast<std::uint16_t>(index),
                      .count = 1,
                      .reader = id_});
}

void PastReader::look(Time now, Effects& fx) {
  if (!moved_.empty()) follow_causes(now, fx);
  // A stream that no quorum names has no acknowledged event. It delays `live` only briefly.
  const bool awaits_names = !unnamed_.empty() && now - began_ < 2 * context_.config.again_after;
  if (live_ || behind_ > 0 || awaits_names || !early_.empty() || !knows_starts()) return;
  if (start_.kind == PastKind::last && !resumed_ && !values_) return;
  end_place(now);
  live_ = true;
  valued_.clear();
  if (!context_.inside) fx.tell({TopicNotice::Kind::live, context_.tag, {}, 0, {}, id_});
}

// --- the beginning

void PastReader::go_on_behind(std::span<const StreamSpan> taken) {
  BOATO_CHECK(!begun_);
  resumed_ = true;
  for (const StreamSpan& s : taken)
    if (!find({s.publisher, s.incarnation}))
      static_cast<void>(make(Time{}, {s.publisher, s.incarnation}, s.upto));
}

void PastReader::read_only(std::span<const StreamSpan> spans) {
  BOATO_CHECK(!begun_);
  resumed_ = bounded_ = true;
  for (const StreamSpan& s : spans)
    if (Track* t = make(Time{}, {s.publisher, s.incarnation}, s.from)) mark(*t, s.upto);
}

void PastReader::begin(Time now, const StreamSet& known) {
  begun_ = true;
  began_ = now;
  if (bounded_) {
    for (auto& [key, t] : tracks_) know(now, t, t.mark);
    return;
  }
  known.each([&](StreamIndex, const Stream& s) {
    if (s.highest() > Seq{}) unnamed_[s.tag()] = {s.highest(), s.key(), s.named()};
  });
  for (auto& [key, t] : tracks_) {
    const auto met = unnamed_.find(t.tag);
    if (met == unnamed_.end()) continue;
    mark(t, met->second.upto);
    know(now, t, met->second.upto);
    unnamed_.erase(met);
  }
  wake(now);
}

void PastReader::set_room(Time now, bool room) {
  if (std::exchange(room_, room) == room) return;
  if (!room) return window_.on_backpressure();
  for (const auto& [key, t] : open_) t->since = t->due = now;
  wake(now);
}

std::size_t PastReader::answers() const {
  return static_cast<std::size_t>(std::ranges::count_if(voters_, &Voter::told));
}

// Who is not named by then is new, and wanted whole.
bool PastReader::sure(Time now) const {
  const std::size_t told = gathered_.empty() ? answers() : 0;
  return told >= quorum() || (told > 0 && now - began_ >= context_.config.unsure_after);
}

// A replica resolves the start position when it answers. A late answer must not skip the first events of a
// stream that has begun since the quorum's answers.
bool PastReader::is_owed_whole(const StreamKey& key) const {
  if (resumed_) return true;
  if (!starts_fixed_ || start_.kind == PastKind::beginning) return false;
  const StreamTag tag =
      wire::stream_tag(*context_.self.crypto, context_.topic, key.publisher, key.incarnation);
  return !unnamed_.contains(tag);
}

bool PastReader::on(Time now, const LinkInfo& from, const wire::PastTell& tell, Effects& fx) {
  const auto voter = context_.set.index_of(from.peer);
  if (!voter || !begun_ || bounded_ || (voters_[*voter].told && !wants_names(now))) return true;
  if (!read_spans(tell.spans, spans_)) return false;
  const bool first = answers() == 0 && !anew_;
  if (first && !main_ && !resumed_ && tell.place > 0) {
    main_ = from.id;
    place_ = tell.place;
  }
  if (merged_ || resumed_ || start_.kind == PastKind::beginning)
    take_starts(now, spans_, first, fx);
  else
    gathered_.add(from.peer, spans_, !tell.more);
  if (!tell.more) voters_[*voter].told = true;
  if (tell.more) voters_[*voter].ask_at = now + context_.config.again_after;
  merge_starts(now, fx);
  starts_fixed_ = starts_fixed_ || knows_starts();
  settle_early(now);
  wake(now);
  look(now, fx);
  return true;
}

void PastReader::take_starts(Time now, std::span<const StreamSpan> spans, bool first, Effects& fx) {
  for (const StreamSpan& s : spans) {
    const StreamKey key{s.publisher, s.incarnation};
    Track* t = find(key);
    if (!t) t = make(now, key, is_owed_whole(key) ? Seq{} : s.from);
    if (!t) {
      fx.drop(DropReason::streams_full, context_.tag, s.publisher);
      continue;
    }
    // A cursor stands below what is kept any more.
    if (first && resumed_ && t->done < s.from) tell_gap(now, *t, s.from, GapReason::expired, fx);
    mark(*t, s.upto);
    know(now, *t, s.upto);
  }
}

// Waits for a quorum's answers, unless the missing replicas are unreachable or silent. A start at a number
// that no answer reaches also waits for unreachable replicas, because an earlier start would repeat events.
void PastReader::merge_starts(Time now, Effects& fx) {
  if (gathered_.empty() || answers() == 0) return;
  const bool may_wait = answers() < quorum() && now - began_ < context_.config.unsure_after;
  if (may_wait && answers() < reachable()) return;
  const auto [furthest, spans] = gathered_.merge(start_.kind, {context_.self.id, context_.self.incarnation});
  const auto ends_before_start = [&](const StreamSpan& span) { return next(span.upto) < Seq{start_.value}; };
  if (may_wait && start_.kind == PastKind::number && std::ranges::any_of(spans, ends_before_start)) return;
  gathered_.clear();
  merged_ = true;
  furthest_ = furthest;
  take_starts(now, spans, false, fx);
}

// Streams that came live before anybody had named them.
void PastReader::settle_early(Time now) {
  const bool all = sure(now);
  std::erase_if(early_, [&](const StreamSpan& s) {
    const StreamKey key{s.publisher, s.incarnation};
    Track* t = find(key);
    if (!t && all) t = make(now, key, Seq{});
    if (t) know(now, *t, s.upto);
    return t != nullptr || all;
  });
  if (!knows_starts()) return;
  // What the topic has, and no replica: its events are on their way there, or with us.
  for (auto at = unnamed_.begin(); at != unnamed_.end();) {
    const Unnamed met = (at++)->second;
    if (met.named) make(now, met.key, Seq{});  // This erases the entry.
  }
}

// --- answers

bool PastReader::on(Time now, const LinkInfo& from, const wire::PastGive& give, const EventRef& body,
                    Effects& fx) {
  if (!context_.set.has(from.peer) || !begun_) return true;
  if (!read_spans(give.spans, spans_)) return false;
  if (asked_ == from.id) {
    window_.on_part(now, give);
    asked_until_ = now + 2 * context_.config.again_after;
    answer_is_empty_ = answer_is_empty_ && body.size() == 0 && spans_.empty();
  }
  const bool passed = (give.flags & wire::past_passed) != 0;
  if (passed && context_.where.empty()) return false;  // we want everything: nothing is hidden from us
  for (const StreamSpan& s : spans_) {
    if ((give.flags & wire::past_value) != 0) {
      if (!live_ && valued_.emplace(StreamKey{s.publisher, s.incarnation}, s.upto).second)
        fx.deliver(GapNotice{context_.tag, s.publisher, s.incarnation, next(s.from), s.upto, GapReason::lost,
                             Order::fifo, id_});
      continue;
    }
    Track* t = find({s.publisher, s.incarnation});
    if (!t && passed && !bounded_) t = make(now, {s.publisher, s.incarnation}, Seq{});  // it has begun since
    if (!t || limited(*t, s.upto) <= t->done) continue;
    if (s.from <= t->done) {
      tell_gap(now, *t, s.upto, passed ? GapReason::not_for_you : GapReason::expired, fx);
      continue;
    }
    if (t->ahead == Seq{} || next(s.from) < t->ahead) t->ahead = next(s.from);
    if (!passed) continue;
    t->known = std::max(t->known, s.upto);
    want(now, *t, s.upto, Duration{0});
  }
  if (body.size() > 0) {
    const auto batch = wire::parse_batch(body.bytes(), wire::payload_bytes_limit);
    if (!batch) return false;
    if (from.id != LinkId{} && from.peer != batch->publisher && !wire::is_placeholder(*batch)) {
      fx.count(Counter::signatures_checked);
      if (!wire::signature_holds(*context_.self.crypto, context_.self.network, context_.topic, *batch))
        return false;
    }
    if ((give.flags & wire::past_value) != 0)
      take_value(*batch, body, give.place, fx);
    else
      take_read(now, *batch, body, fx);
  }
  if ((give.flags & wire::past_last) != 0) answered(now, from, give);
  look(now, fx);
  return true;
}

void PastReader::take_read(Time now, const wire::BatchView& batch, const EventRef& bytes, Effects& fx) {
  const StreamKey key{batch.publisher, batch.incarnation};
  Track* t = find(key);
  if (!t && bounded_) return;
  if (!t) t = make(now, key, Seq{});  // it has begun since
  if (!t) return fx.drop(DropReason::streams_full, context_.tag, key.publisher, batch.count);
  if (limited(*t, batch.last()) <= t->done) return;
  fx.count(Counter::events_pulled, batch.count);
  if (batch.first > next(t->done)) {
    if (t->ahead == Seq{} || batch.first < t->ahead) t->ahead = batch.first;
  } else if (!waits(now, *t, bytes)) {
    return take(now, *t, batch, bytes, 0, fx);
  }
  hold(*t, batch.first, bytes, 0);
  t->known = std::max(t->known, batch.last());
  want(now, *t, batch.last(), Duration{0});
}

void PastReader::answered(Time now, const LinkInfo& from, const wire::PastGive& give) {
  const bool more = (give.flags & wire::past_more) != 0;
  if ((give.flags & wire::past_value) != 0) {
    if (values_of_ != from.id) return;
    values_of_.reset();
    values_ = !more;
    return wake(now);
  }
  if (asked_ != from.id) return;
  asked_.reset();
  silent_ = 0;
  if (answer_is_empty_ && !asked_place_) asks_all_until_ = now + context_.config.unsure_after;
  if (asked_place_) {
    if (place_ > 0) place_ = std::max(place_, give.place);
    if (!more) end_place(now);
  }
  // Those the answer had no room for are asked for again at once; what was not there, of another replica.
  for (Track* open : next_open(now)) {
    Track& t = *open;
    if (t.due != asked_due_) continue;
    t.due = more ? now
                 : now + std::clamp((now - t.since) / 8, context_.config.hole_wait,
                                    2 * context_.config.unsure_after);
    t.absent_at[*context_.set.index_of(from.peer)] = (give.flags & wire::past_absent) != 0;
  }
  wake(now);
}

void PastReader::on_link_down(Time now, LinkId link) {
  if (link == LinkId{}) return;
  if (values_of_ == link) values_of_.reset();
  if (asked_ == link) asked_.reset();
  if (main_ == link) {
    main_.reset();
    end_place(now);
  }
  wake(now);
}

void PastReader::ask_anew(Time now) {
  anew_ |= answers() > 0 && gathered_.empty();
  gathered_.clear();
  furthest_.reset();
  voters_ = {};
  for (auto& [key, t] : tracks_) t.absent_at.reset();
  main_.reset();
  asked_.reset();
  values_of_.reset();
  silent_ = 0;
  end_place(now);
  wake(now);
}

// One replica's order of arrival is followed no more: what is missing is asked for by streams.
void PastReader::end_place(Time now) {
  if (std::exchange(place_, 0) == 0) return;
  for (auto& [key, t] : tracks_) want(now, t, t.known, Duration{0});
}

std::vector<StreamSpan> PastReader::starts() const {
  std::vector<StreamSpan> starts;
  for (const auto& [key, t] : tracks_)
    if (t.start > Seq{}) starts.push_back({t.key.publisher, t.key.incarnation, {}, t.start});
  return starts;
}

std::uint64_t PastReader::behind() const {
  std::uint64_t sum = 0;
  for (const auto& [key, t] : tracks_) sum += t.known.raw() - t.done.raw();
  return sum;
}

void PastReader::check_invariants() const {
  std::size_t behind = 0, open = 0;
  for (const auto& [key, t] : tracks_) {
    BOATO_CHECK(t.start <= t.done && t.done <= t.want && t.want <= t.known);
    BOATO_CHECK(t.ahead == Seq{} || t.ahead > next(t.done));
    BOATO_CHECK((t.want > t.done) == (t.due != never));
    behind += t.done < t.mark;
    open += t.want > t.done;
    BOATO_CHECK(t.after.has_value() == waiting_.contains(t.tag));
  }
  BOATO_CHECK(behind == behind_ && open == open_.size());
  BOATO_CHECK(open == 0 || !begun_ || !room_ || due_ != never);
}

}  // namespace boato
