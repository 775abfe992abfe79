// SPDX-License-Identifier: Apache-2.0
// Events for the members that want them alone: handing ours out, and passing on what is listed for others.
#include "overlay/base/mutant.hpp"
#include "overlay/multicast/multicast.hpp"
#include "overlay/wire/records.hpp"
#include "overlay/wire/statement.hpp"
#include "overlay/wire/target.hpp"

#include <algorithm>
#include <array>
#include <utility>

namespace boato {

// `handed_out`: up to here everything of our own went to everybody.
Chooser& Multicast::chooser(Seq handed_out) {
  if (!chooser_) {
    chooser_.emplace(context_.config, context_.roster, context_.name, mix(own_tag_.raw()), context_.replicas);
    chooser_->begin(handed_out);
  }
  return *chooser_;
}

bool Multicast::for_all(Bytes batch) const {
  return !chooser_ && context_.roster.filtered() == 0 && !wire::begins_for_some(batch);
}

bool Multicast::wants(Bytes bytes, Seq seq) {
  if (for_all(bytes)) return true;  // a chooser that is there is asked about each batch of ours
  const auto batch = wire::parse_batch(bytes, context_.config.payload_max);
  if (!batch) return false;
  const RosterInterests& interests = chooser().interests();
  runs_.clear();
  interests.wanted(chooser().reader(), context_.own_place(), *batch, runs_);
  return std::ranges::any_of(runs_, [&](const SeqRange& run) { return run.holds(seq); });
}

// Own batches go selectively where it spares copies. A topic without any predicate or target never gets here.
bool Multicast::select(Time now, const CachedBatch& b, Effects& fx) {
  if (!selects() || for_all(b.bytes.bytes())) return false;
  const auto batch = wire::parse_batch(b.bytes.bytes(), context_.config.payload_max);
  BOATO_CHECK(batch.has_value());  // it is ours
  const auto portions = chooser(Seq{b.first.raw() - 1}).choose(now, *batch, context_.own_place());
  if (!portions) return false;
  watch(b.stream);
  voucher_.hear(now, b.stream, b.last);
  Duty duty;
  duty.topic = context_.tag;
  duty.batch = b.bytes;
  if (portions->size() > 1) return hand_out(now, *batch, *portions, duty, fx), true;
  const std::span<const Recipient> list = portions->front().members;
  if (wire::begins_for_some(b.bytes.bytes()) && in_person(*batch))
    return hand_in_person(now, list, *batch, std::move(duty), fx), true;
  if (list.empty()) return nobody_takes({b.first, b.last}, fx), true;
  courier_.bring(now, list, duty, context_.self.id, fx);
  return true;
}

// Who waits for somebody to take it waits for nothing.
void Multicast::nobody_takes(SeqRange events, Effects& fx) {
  settle_own(events.first);
  if (counts_taken()) fx.taken({context_.tag, events.first, events.last, 0});
}

// The batch to those that want all of it, and to others the events that they want.
void Multicast::hand_out(Time now, const wire::BatchView& batch, std::span<const Chooser::Portion> portions,
                         Duty duty, Effects& fx) {
  const std::span<const Recipient> for_all = portions.front().members;
  courier_.bring(now, for_all, duty, context_.self.id, fx);
  const auto runs = portions.subspan(1);
  divide_own(runs);
  bool divided = false;
  for (const Chooser::Portion& run : runs) {
    if (run.members.empty()) {
      if (for_all.empty()) nobody_takes(run.events, fx);
      continue;
    }
    if (runs.size() > 1) {
      if (!std::exchange(divided, true)) divider().begin(*context_.self.crypto, batch);
      duty.batch = divider().cut(context_.slabs, run.events);
    }
    courier_.bring(now, run.members, duty, context_.self.id, fx);
  }
  if (divided) divider().end();
}

// As far as we know now: whoever wanted them may have gone, or want others.
std::vector<Multicast::Audience> Multicast::audiences(const wire::BatchView& batch) {
  RosterInterests& interests = chooser().interests();
  std::vector<Audience> all;
  std::vector<RosterInterests::Chosen> chosen;
  const auto add = [&](SeqRange events) {
    Audience audience{events, {}};
    for (const RosterInterests::Chosen& c : chosen)
      if (c.place != context_.own_place()) audience.places.push_back(c.place);
    if (!audience.places.empty()) all.push_back(std::move(audience));
  };
  if (!batch.divisible() || !interests.match_each(chooser().reader(), batch)) {
    static_cast<void>(interests.match(chooser().reader(), batch));
    interests.gather(chosen);
    add({batch.first, batch.last()});
    return all;
  }
  interests.gather_whole(chosen);
  add({batch.first, batch.last()});
  for (const RosterInterests::Run& run : interests.runs()) {
    interests.gather(run, chosen);
    add(run.events);
  }
  return all;
}

// It claims nothing of the numbers before.
void Multicast::bring_again(Time now, const wire::BatchView& batch, const EventRef& bytes,
                            std::span<const Audience> audiences, Effects& fx) {
  std::vector<Recipient> list;
  bool divided = false;
  for (const Audience& audience : audiences) {
    Duty duty;
    duty.topic = context_.tag;
    duty.batch = bytes;
    if (audience.events.count() < batch.count) {
      if (!std::exchange(divided, true)) divider().begin(*context_.self.crypto, batch);
      duty.batch = divider().cut(context_.slabs, audience.events);
    }
    list.clear();
    for (const std::uint64_t place : audience.places) list.push_back({name_of(place), 0, 0});
    courier_.bring(now, list, duty, batch.publisher, fx);
  }
  if (divided) divider().end();
}

Divider& Multicast::divider() {
  if (!divider_) divider_ = std::make_unique<Divider>();
  return *divider_;
}

bool Multicast::divides() const {
  if (!selects() || BOATO_MUTANT(250)) return false;  // 250: who wants one event gets all that lie beside it
  return chooser_ ? chooser_->divides() : cast_upto_ == Seq{} && context_.roster.filtered() > 0;
}

const Arrived* Multicast::on(Time now, const LinkInfo& from, const wire::CastTo& cast, const EventRef& bytes,
                             Effects& fx) {
  fx.count(Counter::casts_received);
  acknowledge(now, from, cast.number, bytes, fx);
  if (!read_recipients(cast.recipients, listed_)) {
    fx.refuse(DropReason::malformed, from.id, from.peer, context_.tag);
    return nullptr;
  }
  if (cast.hops >= wire::selective_hops_max) {
    fx.count(Counter::hops_exceeded);
    fx.drop(DropReason::hops, context_.tag, from.peer);
    return nullptr;
  }
  const auto hops = static_cast<std::uint8_t>(cast.hops + 1);
  const auto at = std::ranges::lower_bound(listed_, name_of(context_.own_place()), {}, &Recipient::name);
  Came came = Came::unwanted;
  if (at != listed_.end() && at->name == name_of(context_.own_place())) {
    const Recipient mine = *at;
    listed_.erase(at);
    came = take_in(now, from, bytes, hops, fx, &mine);
  } else {
    came = check_in(from, bytes, hops, fx) ? Came::unwanted : Came::bad;
    fx.count(Counter::events_carried, came == Came::bad ? 0 : arrived_.batch.count);
  }
  if (came == Came::bad) return nullptr;
  if (!listed_.empty()) {
    if (!trusted(from, came, fx)) return came == Came::fresh ? &arrived_ : nullptr;
    Duty duty;
    duty.topic = context_.tag;
    duty.batch = bytes;
    duty.hops = hops;
    courier_.bring(now, listed_, duty, arrived_.batch.publisher, fx);
    fx.count(Counter::events_forwarded, arrived_.batch.count);
  }
  return came == Came::fresh ? &arrived_ : nullptr;
}

// From here on what is missing of it is the voucher's to find, below the frontier's next number as well.
void Multicast::watch(StreamIndex stream) {
  if (context_.streams[stream].sparse()) return;
  voucher_.watch(stream);
  if (!context_.kept) puller_.forget(stream);
}

// What a relay claims of the numbers before a batch counts if it was chosen by the interest that we have now.
void Multicast::claim(Time now, StreamIndex stream, const Recipient& mine, Seq first) {
  if (mine.tag != own_interest_ && !BOATO_MUTANT(227)) return;   // 227: by whichever interest
  if (mine.tag == 0 || mine.skip == 0 || context_.kept) return;  // of a replica nothing is left out
  Fresh fresh;
  context_.streams.account(now, stream, {Seq{first.raw() - mine.skip}, Seq{first.raw() - 1}}, fresh);
}

void Multicast::on(Time now, const LinkInfo& from, const wire::News& news, Effects&) {
  for (const wire::StreamNews& n : news.streams) {
    if (n.publisher == context_.self.id || n.upto == Seq{}) continue;
    std::optional<StreamIndex> index = context_.streams.find(
        wire::stream_tag(*context_.self.crypto, context_.id, n.publisher, n.incarnation));
    if (!index || !context_.streams[*index].named()) {
      // Of members of the roster alone: hearsay of others would fill the set of streams.
      const MemberRecord* publisher = context_.roster.find(n.publisher);
      if (!publisher || publisher->incarnation != n.incarnation || !taking_) continue;
      const StreamSet::Place place = context_.streams.find_or_add(now, {n.publisher, n.incarnation});
      if (place.found != StreamSet::Found::known && place.found != StreamSet::Found::added) continue;
      index = place.index;
    }
    watch(*index);
    mesh_.knows(from.id, *index, n.upto);
    voucher_.hear(now, *index, n.upto);
    if (!vouched(*index) && started_ && n.upto > context_.streams[*index].highest())
      puller_.wanted(now, *index, n.upto, from.id);
  }
}

void Multicast::on(Time now, const LinkInfo& from, const wire::Vouch& m, const EventRef& body, Effects& fx) {
  HaveReader reader{m.held};
  if (!reader.next(have_entry_) || body.size() > wire::statement_bytes_max)
    return fx.refuse(DropReason::malformed, from.id, from.peer, context_.tag);
  if (m.to == context_.own_place()) return vouch(now, m, body.empty(), fx);
  wire::Vouch next = m;
  if (pass_on(next.hops, from, fx)) return;
  if (const auto link = courier_.toward(m.to, fx)) fx.send(*link, Flow::control, next, body);
}

void Multicast::on(Time now, const LinkInfo& from, const wire::Vouched& m, Effects& fx) {
  HaveReader reader{m.wanted};
  if (!reader.next(have_entry_)) return fx.refuse(DropReason::malformed, from.id, from.peer, context_.tag);
  if (m.to == context_.own_place()) {
    if (!taking_) return;
    const std::size_t before = moved_.size();
    voucher_.on(now, m, moved_);
    for (std::size_t i = before; i < moved_.size(); ++i)
      if (moved_[i].lost.last > Seq{} && !moved_[i].expired) counts_.lost += moved_[i].lost.count();
    return;
  }
  wire::Vouched next = m;
  if (pass_on(next.hops, from, fx)) return;
  if (const auto link = courier_.toward(m.to, fx)) fx.send(*link, Flow::control, next);
}

// True: it has come far enough.
bool Multicast::pass_on(std::uint8_t& hops, const LinkInfo& from, Effects& fx) {
  if (++hops < wire::selective_hops_max) return false;
  fx.count(Counter::hops_exceeded);
  fx.drop(DropReason::hops, context_.tag, from.peer);
  return true;
}

void Multicast::on_interest(Time now) {
  const MemberRecord* own = context_.roster.find(context_.self.id);
  const std::uint16_t tag =
      own && own->interest != Interest::nothing
          ? interest_tag(own->interest == Interest::everything ? interest_everything : own->interest_text())
          : std::uint16_t{0};
  if (std::exchange(own_interest_, tag) != tag) voucher_.on_interest(now);
}

}  // namespace boato
