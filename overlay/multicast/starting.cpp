// SPDX-License-Identifier: Apache-2.0
// Where a member begins: it asks one that takes events and knows where itself began, and is owed what lies
// above the answer. Who has just come as well says so, and names its own stream alone; then another one is
// asked. If nobody knows more, all have just come: each publisher says where its stream is, and the rest
// begins with what is published now.
#include "overlay/base/mutant.hpp"
#include "overlay/multicast/multicast.hpp"
#include "overlay/multicast/repair/retirement.hpp"
#include "overlay/roster/member_dial.hpp"
#include "overlay/wire/causes.hpp"

#include <algorithm>
#include <array>

namespace boato {
namespace {

constexpr Duration ask_again = std::chrono::seconds{1};
// Where all members that we know have just come, they may not have met the others yet. The first on the ring
// waits less, so that the rest can ask it.
constexpr Duration settle_first = std::chrono::seconds{1}, settle_others = std::chrono::seconds{5};
// A link lives, and nobody answers there: perhaps its end has left the topic.
constexpr Duration silent_most = std::chrono::seconds{20};
constexpr std::size_t asked_in_vain_max = 32;  // x 32 B
constexpr std::size_t publishers_dialled = 8;
// What is so much older than our subscription is older by any clock that goes well.
constexpr Duration clocks_apart = std::chrono::seconds{30};
// All the streams without a name that there is room for are heard of and given up in four rounds of a minute.
constexpr Duration newcomer_most = std::chrono::minutes{10};
constexpr Duration causes_within =
    std::chrono::seconds{5};  // an event's causes come so long after it, at most

constexpr int passes_max = 8;  // whoever names causes without end costs no more

}  // namespace

void Multicast::take_events(Time now, std::optional<LinkId> ask, Effects& fx) {
  expect_events(now);
  if (started_) return;
  if (want_early_ && context_.replicas) {  // only they know where the topic begins
    if (const auto link = replica_link(); link || !context_.replicas->has(context_.self.id)) {
      asked_start_ = link;
      if (link) fx.send(*link, Flow::control, wire::StartAsk{context_.tag, true});
      ask_start_at_ =
          now + rng_.jitter(link ? std::chrono::milliseconds{1000} : std::chrono::milliseconds{100});
      return;
    }
  }
  const LinkInfo* last = asked_start_ ? context_.links.find(*asked_start_) : nullptr;
  if (last && now - taking_since_ >= silent_most) knows_no_start(now, last->peer);
  const LinkInfo* welcomer = ask ? context_.links.find(*ask) : nullptr;
  if (!welcomer || asked_in_vain(welcomer->peer)) ask = next_to_ask();
  if (ask) {
    asked_start_ = ask;
    fx.send(*ask, Flow::control, wire::StartAsk{context_.tag, want_early_});
    ask_start_at_ = now + rng_.jitter(ask_again);
    return;
  }
  asked_start_.reset();
  if (reach_out(fx)) {
    ask_start_at_ = now + rng_.jitter(std::chrono::milliseconds{200});
    return;
  }
  if (ask_publishers(fx)) {
    ask_start_at_ = now + ask_again;
    return;
  }
  const auto receivers = context_.receivers();
  const std::size_t others = receivers.size() - (context_.roster.find(context_.self.id) ? 1 : 0);
  const bool first = !receivers.empty() && receivers.front().record->id == context_.self.id;
  if (others > 0 && now - taking_since_ < (first ? settle_first : settle_others)) {
    ignorant_.clear();
    publishers_asked_ = false;
    ask_start_at_ = now + rng_.jitter(ask_again / 2);
    return;
  }
  begin(now);
}

void Multicast::begin(Time now) {
  started_ = true;
  ask_start_at_ = never;
  ignorant_ = {};
  publishers_asked_ = false;
  context_.streams.each([&](StreamIndex index, const Stream& s) {  // what came early may have left holes
    if (!vouched(index) && !s.complete()) puller_.wanted(now, index, s.highest(), LinkId{});
  });
}

// A member that takes events: the last one asked, who is silent, only if there is no other.
std::optional<LinkId> Multicast::next_to_ask() {
  std::optional<LinkId> next, silent;
  std::uint64_t seen = 0;
  for (const WarmLink& w : caster_.warm().all()) {
    const LinkInfo* link = context_.links.find(w.link);
    if (!link || asked_in_vain(link->peer)) continue;
    if (asked_start_ == w.link)
      silent = w.link;
    else if (rng_.below(++seen) == 0)
      next = w.link;
  }
  return next ? next : silent;
}

// To a member that takes events and no link leads to.
bool Multicast::reach_out(Effects& fx) {
  for (int attempt = 0; attempt < 8 && ignorant_.size() < asked_in_vain_max; ++attempt) {
    const MemberRecord* member = context_.roster.random(rng_, context_.self.id);
    if (!member || !context_.receives(*member) || !member->dialable || context_.links.find(member->id) ||
        context_.roster.suspected(member->id) || asked_in_vain(member->id))
      continue;
    fx.dial(dial_member(*member));
    return true;
  }
  return false;
}

// All at once; true if any is waited for.
bool Multicast::ask_publishers(Effects& fx) {
  if (std::exchange(publishers_asked_, true)) return false;
  publishers_awaited_ = 0;
  std::size_t dials = 0;
  for (const RingMember& m : context_.roster.all()) {
    if (m.record->id == context_.self.id || context_.receives(*m.record) || asked_in_vain(m.record->id))
      continue;
    if (const LinkInfo* link = context_.links.find(m.record->id)) {
      fx.send(link->id, Flow::control, wire::StartAsk{context_.tag, want_early_});
      ++publishers_awaited_;
    } else if (m.record->dialable && dials < publishers_dialled) {  // asked when the link is up
      fx.dial(dial_member(*m.record));
      ++dials;
      ++publishers_awaited_;
    }
  }
  return publishers_awaited_ > 0;
}

void Multicast::ask_new_publisher(const LinkInfo& link, Effects& fx) {
  if (!taking_ || started_ || !publishers_asked_) return;
  const MemberRecord* member = context_.roster.find(link.peer);
  if (member && !context_.receives(*member))
    fx.send(link.id, Flow::control, wire::StartAsk{context_.tag, want_early_});
}

bool Multicast::asked_in_vain(const PeerId& peer) const {
  return std::ranges::find(ignorant_, peer) != ignorant_.end();
}

// It has just come as well, takes no events, or is out of reach.
void Multicast::knows_no_start(Time now, const PeerId& peer) {
  if (!taking_ || started_ || asked_in_vain(peer)) return;
  if (ignorant_.size() < asked_in_vain_max) ignorant_.push_back(peer);
  if (ask_start_at_ == never) return;
  if (publishers_asked_ && publishers_awaited_ > 1)
    --publishers_awaited_;
  else
    ask_start_at_ = std::min(ask_start_at_, now);
}

std::optional<LinkId> Multicast::replica_link() {
  std::optional<LinkId> found;
  std::uint64_t seen = 0;
  for (const PeerId& peer : context_.replicas->voters())
    if (const LinkInfo* link = context_.links.find(peer); link && rng_.below(++seen) == 0) found = link->id;
  return found;
}

// What is known by now was published before the joiner came, whether it is here or a hole of ours.
void Multicast::note_joiner(Time now, const PeerId& peer) {
  std::erase_if(joiners_, [&](const Joiner& j) { return j.peer == peer || j.until <= now; });
  if (taking_ && !started_) return;  // we know few streams yet
  if (joiners_.size() >= joiners_max) joiners_.erase(joiners_.begin());
  joiners_.push_back({peer, now + joiner_life, starts_now(now)});
}

// In a causal topic nothing that is owed may have happened before what is not: an event that came here before
// one of its causes is owed, with all behind it.
Multicast::Starts Multicast::starts_now(Time now) const {
  const StreamSet& streams = context_.streams;
  std::vector<Seq> begin(streams.slots());
  streams.each([&](StreamIndex index, const Stream& s) {
    begin[index.raw()] = s.highest();
    if (!context_.causal || !context_.reliable || s.above().empty()) return;
    // A hole that has just opened will close; an older one may be a loss.
    const CachedBatch* behind = context_.cache.find(context_.slot, index, s.above().ranges().front().first);
    if (behind && now - behind->at < causes_within) begin[index.raw()] = s.frontier();
  });
  const auto too_early = [&](const CachedBatch& batch) {
    wire::CausesReader reader{wire::causes_of(batch.bytes.bytes())};
    for (wire::Cause cause; reader.next(cause);)
      if (const auto of = streams.find(cause.stream); of && begin[of->raw()] < cause.seq) return true;
    return false;
  };
  std::vector<const CachedBatch*> recent;
  if (context_.causal && !BOATO_MUTANT(249))
    context_.cache.each_since(now - causes_within, context_.slot,
                              [&](const CachedBatch& batch) { recent.push_back(&batch); });
  // The oldest first: what comes after one that is owed lies behind it, but for a few.
  bool again = !recent.empty();
  for (int passes = 0; passes < passes_max && std::exchange(again, false); ++passes)
    for (std::size_t i = recent.size(); i-- > 0;) {
      Seq& begins = begin[recent[i]->stream.raw()];
      if (recent[i]->first > begins || !too_early(*recent[i])) continue;
      begins = Seq{recent[i]->first.raw() - 1};
      again = true;
    }
  Starts starts;
  streams.each([&](StreamIndex index, const Stream& s) { starts.emplace_back(s.tag(), begin[index.raw()]); });
  return starts;
}

// The lowest number of the stream that is here, from `from` on; behind `upto` if none is.
Seq Multicast::first_held(StreamIndex stream, Seq upto, Seq from) const {
  Seq first = next(upto);
  if (upto >= from)
    context_.cache.each(context_.slot, stream, {from, upto}, [&](const CachedBatch& b) {
      first = std::max(b.first, from);
      return false;
    });
  return first;
}

void Multicast::note_receiver(Time now, const PeerId& peer) {
  const MemberRecord* member = context_.roster.find(peer);
  if (!member || !context_.receives(*member) || peer == context_.self.id) return;
  const auto known = std::ranges::find(joiners_, peer, &Joiner::peer);
  if (known == joiners_.end() || known->until <= now) note_joiner(now, peer);
}

// All that we can tell: where our own stream is, and that we know of no other.
void Multicast::tell_own_start(Time now, const LinkInfo& to, bool early, Effects& fx) {
  if (const auto own = context_.streams.find(own_tag_); own && context_.streams[*own].frontier() > Seq{}) {
    std::array<std::byte, have_entry_bytes_max> room;
    HaveWriter writer{room};
    const Seq last = context_.streams[*own].frontier();
    Seq begin = last;
    if (const auto joiner = std::ranges::find(joiners_, to.peer, &Joiner::peer);
        joiner != joiners_.end() && now < joiner->until) {
      const auto then = std::ranges::find(joiner->starts, own_tag_, &std::pair<StreamTag, Seq>::first);
      begin = then == joiner->starts.end() ? Seq{} : then->second;
    }
    if (early) begin = Seq{first_held(*own, last).raw() - 1};
    const SeqRange held{next(begin), last};
    static_cast<void>(writer.add(own_tag_, begin, std::span{&held, early && begin < last ? 1U : 0U}));
    fx.send(to.id, Flow::control, wire::StartTell{context_.tag, true, writer.written(), 0});
  }
  fx.send(to.id, Flow::control, wire::HaveNot{context_.tag, {}});
}

void Multicast::on(Time now, const LinkInfo& from, const wire::StartAsk& ask, Effects& fx) {
  // Where a topic on disk begins only those know who keep it.
  if (ask.early && context_.replicas && !context_.kept) return;
  // Who does not know where itself begins names no streams of others, and the asker would be owed all of them
  // from their first events on.
  if (!(taking_ && started_) && !BOATO_MUTANT(244)) return tell_own_start(now, from, ask.early, fx);
  std::array<std::byte, 16 * 1024> room;
  HaveWriter writer{room};
  const auto send = [&](bool more) {
    fx.send(from.id, Flow::control,
            wire::StartTell{context_.tag, more, writer.written(), ask.early ? 0 : mark_.number,
                            ask.early ? 0 : mark_.generation});
    writer = HaveWriter{room};
  };
  const auto add = [&](StreamTag tag, Seq frontier, std::span<const SeqRange> held = {}) {
    if (writer.add(tag, frontier, held)) return;
    send(true);
    static_cast<void>(writer.add(tag, frontier, held));
  };
  const auto joiner = std::ranges::find(joiners_, from.peer, &Joiner::peer);
  if (ask.early && context_.kept) {
    for (const KeptStream& s : context_.kept->all()) {
      const SeqRange held{next(s.floor), s.stored.frontier()};
      const bool any = held.first <= held.last;
      add(s.tag, s.floor, std::span{&held, any ? 1U : 0U});
    }
  } else if (ask.early) {
    context_.streams.each([&](StreamIndex index, const Stream& s) {
      const SeqRange held{first_held(index, s.frontier()), s.frontier()};
      const bool any = held.first <= held.last;
      add(s.tag(), Seq{held.first.raw() - 1}, std::span{&held, any ? 1U : 0U});
    });
  } else if (joiner != joiners_.end() && now < joiner->until) {
    for (const auto& [tag, frontier] : joiner->starts) add(tag, frontier);
  } else {
    for (const auto& [tag, frontier] : starts_now(now)) add(tag, frontier);
  }
  // A replica has named its retired streams above. A peer of release 0.1.0 gets them as start positions.
  const auto retired =
      ask.early && context_.kept ? std::span<const Tombstone>{} : context_.streams.retired().all();
  if (!send_retired(from, context_.tag, retired, fx))
    for (const Tombstone& tombstone : retired) add(tombstone.tag, tombstone.frontier);
  send(false);
}

bool Multicast::accept_start(Time now, const LinkInfo& from, const wire::StartTell& tell, Effects& fx) {
  if (!taking_ || started_) return false;
  if (!well_formed_have(tell.streams)) {
    fx.refuse(DropReason::malformed, from.id, from.peer, context_.tag);
    return false;
  }
  if (asked_start_ == from.id) {
    ask_start_at_ = now + ask_again;  // the rest may never come
    raise_mark({tell.generation, tell.mark});
    return true;
  }
  // Whoever speaks of its own stream alone is believed without having been asked before all others.
  HaveReader reader{tell.streams};
  return tell.more && reader.next(have_entry_) &&
         have_entry_.tag ==
             wire::stream_tag(*context_.self.crypto, context_.id, from.peer, from.incarnation) &&
         !reader.next(have_entry_);
}

// Whoever told us where to begin may have known little: it was cut off, or we were all alone. So what is
// missing below the first event that came is not owed to us if that one was published before we came, by
// `apart` at least. The last number that is not; 0: none.
Seq Multicast::not_owed(Time now, StreamIndex stream, Duration apart) const {
  const Stream& s = context_.streams[stream];
  if (!started_ || want_early_ || context_.kept || s.sparse() || BOATO_MUTANT(245)) return {};
  // Of many streams that our start left out we learn by and by, but nobody is a newcomer for ever.
  if (now - taking_since_ >= newcomer_most) return {};
  const Time since = s.named() ? taking_since_ : std::max(taking_since_, passed_over_at_);
  if (now - since >= 2 * context_.config.give_up_after) return {};
  if (!s.named()) return Seq{apart == Duration{0} ? ~std::uint64_t{0} : 0};  // nobody has any of it
  if (s.above().empty() || s.begun()) return {};
  const Seq first = s.above().ranges().front().first;
  const std::uint64_t published = time_of(context_.cache.find(context_.slot, stream, first));
  const auto slack = static_cast<std::uint64_t>(apart.count());
  return published > 0 && published + slack < context_.self.wall_us(taking_since_) ? Seq{first.raw() - 1}
                                                                                   : Seq{};
}

// When its first event was published, in microseconds of its publisher's clock. 0: that is not known.
std::uint64_t Multicast::time_of(const CachedBatch* cached) const {
  if (!cached) return 0;
  const auto batch = wire::parse_batch(cached->bytes.bytes(), context_.config.payload_max);
  if (!batch) return 0;
  wire::EventCursor cursor{batch->events};
  wire::EventView event;
  return cursor.next(event) ? event.time_us : 0;
}

// Two clocks may be hours apart, so the stream has to show its age by itself as well: more time lies between
// its first and its newest event than we had been here when the newest came.
void Multicast::pass_over(Time now, StreamIndex stream) {
  const Seq upto = not_owed(now, stream, clocks_apart);
  if (upto == Seq{}) return;
  const CachedBatch* newest = context_.cache.find(context_.slot, stream, context_.streams[stream].highest());
  if (!newest) return;
  const auto here = static_cast<std::uint64_t>(std::max(newest->at - taking_since_, Duration{0}).count());
  if (time_of(context_.cache.find(context_.slot, stream, next(upto))) + here < time_of(newest))
    puller_.on_not_owed(stream, upto);
}

void Multicast::expect(Time now, StreamTag tag, Seq upto) {
  if (!taking_ || !started_) return;
  auto index = context_.streams.find(tag);
  if (!index) index = context_.streams.start_at(now, tag, Seq{});
  if (index) puller_.wanted(now, *index, upto, LinkId{});
}

std::optional<StreamIndex> Multicast::start_late_stream(Time now, StreamTag tag, Seq upto, Duration within) {
  if (!taking_ || !started_ || now - taking_since_ > within) return std::nullopt;
  if (const auto known = context_.streams.find(tag); known && context_.streams[*known].frontier() > Seq{})
    return std::nullopt;
  const auto index = context_.streams.start_at(now, tag, upto);
  if (!index) return index;
  voucher_.on_start(*index, upto);
  puller_.on_progress(now, *index);
  if (const Seq heard = context_.streams.take_heard(tag); heard > upto)
    puller_.wanted(now, *index, heard, LinkId{});
  return index;
}

Seq Multicast::start_of(StreamTag tag, Seq told) const {
  const auto index = context_.streams.find(tag);
  if (!index || context_.streams.last_change(*index) < taking_since_) return told;
  const Stream& s = context_.streams[*index];
  if (context_.causal && !s.begun()) return told;  // what came early has causes that are not owed
  if (s.frontier() > Seq{}) return std::min(told, s.frontier());
  if (s.above().empty()) return told;
  return std::min(told, Seq{s.above().ranges().front().first.raw() - 1});
}

}  // namespace boato
