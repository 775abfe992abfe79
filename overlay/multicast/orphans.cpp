// SPDX-License-Identifier: Apache-2.0
// Selective streams whose publisher is gone. Nobody may have all of such a stream, and who lacks an event
// does not know of it, so it is for the holders to act. They hand out once more what came last; that is
// quick, and misses whoever is cut off just then. Then, for a minute, each offers its events by
// number to a few that want them: anti-entropy within the audience of an event.
#include "overlay/base/mutant.hpp"
#include "overlay/multicast/multicast.hpp"
#include "overlay/wire/target.hpp"

#include <algorithm>
#include <array>
#include <map>

namespace boato {
namespace {

constexpr std::size_t offers_max = 32;  // of one stream in one round, on average
// Of one round, in members of audiences: 4,096 events that few want, or 128 that 1,000 do.
constexpr std::size_t work_max = 128 << 10, match_work = 32;
constexpr SeqRange all_numbers{Seq{1}, Seq{~std::uint64_t{0}}};

// What one member is offered, in pages that each fit into one message.
struct Offered {
  struct Page {
    std::vector<SeqRange> runs;
    Time newest{};
  };
  std::vector<Page> pages;

  void add(SeqRange run, Time came) {
    if (SeqRange* last = pages.empty() ? nullptr : &pages.back().runs.back();
        last && next(last->last) >= run.first) {
      last->last = std::max(last->last, run.last);
    } else {
      if (!last || pages.back().runs.size() == RangeSet::ranges_max) pages.emplace_back();
      pages.back().runs.push_back(run);
    }
    pages.back().newest = std::max(pages.back().newest, came);
  }
};

// Of an audience, our two neighbours on the ring, so that nobody is left out, and the one behind `lot`, so
// that it spreads fast and past the dead.
std::array<std::uint64_t, 3> fellows(std::span<const std::uint64_t> places, std::uint64_t own,
                                     std::uint64_t lot) {
  const auto rank = [&](std::uint64_t place) {
    return static_cast<std::size_t>(std::ranges::lower_bound(places, place) - places.begin());
  };
  const std::size_t n = places.size();
  return {places[rank(own) % n], places[(rank(own) + n - 1) % n], places[rank(lot) % n]};
}

}  // namespace

void Multicast::hand_on(Time now, StreamIndex stream, Effects& fx) {
  const Time last = voucher_.last_came(stream);
  if (last == Time{} || now - last >= context_.config.vouch_orphans || BOATO_MUTANT(229)) return;
  if (chooser().interests().twins()) return;
  if (voucher_.next_round(now, stream) == Voucher::Round::hand_out)
    hand_out_again(now, stream, fx);
  else if (!BOATO_MUTANT(254))  // 254: who was out of reach the first time stays without
    offer(now, stream, fx);
}

void Multicast::hand_out_again(Time now, StreamIndex stream, Effects& fx) {
  std::vector<EventRef> batches;
  const Time last = voucher_.last_came(stream);
  context_.cache.each(context_.slot, stream, all_numbers, [&](const CachedBatch& b) {
    if (last - b.at <= context_.config.again_for && !voucher_.was_again(stream, b.first))
      batches.push_back(b.bytes);
    return batches.size() < context_.config.again_batches_max;
  });
  for (const EventRef& bytes : batches)
    if (const auto batch = wire::parse_batch(bytes.bytes(), context_.config.payload_max);
        batch && verify(*batch, fx))
      bring_again(now, *batch, bytes, audiences(*batch), fx);
}

// The newest events. None that has a target: whom that takes a minute later was not meant.
void Multicast::offer(Time now, StreamIndex stream, Effects& fx) {
  std::vector<const CachedBatch*> held;
  context_.cache.each(context_.slot, stream, all_numbers, [&](const CachedBatch& b) {
    if (now - b.at < context_.config.vouch_orphans && !wire::begins_for_some(b.bytes.bytes()))
      held.push_back(&b);
    return true;
  });
  std::vector<std::pair<Time, std::vector<Audience>>> newest;
  for (std::size_t work = 0; !held.empty() && work < work_max; held.pop_back()) {
    const auto batch = wire::parse_batch(held.back()->bytes.bytes(), context_.config.payload_max);
    if (!batch) continue;
    work += match_work * batch->count;
    newest.emplace_back(held.back()->at, audiences(*batch));
    for (const Audience& audience : newest.back().second) work += audience.places.size();
  }

  std::map<std::uint64_t, Offered> offers;
  const std::uint64_t lot = rng_.next();
  for (; !newest.empty(); newest.pop_back())
    for (const Audience& audience : newest.back().second)
      for (const std::uint64_t place : fellows(audience.places, context_.own_place(), lot))
        offers[place].add(audience.events, newest.back().first);

  for (const auto& [place, offered] : offers) {
    if (rng_.below(offers.size()) >= offers_max) continue;
    const auto link = courier_.toward(place, fx);
    if (!link) continue;
    for (const Offered::Page& page : offered.pages) {
      std::array<std::byte, have_entry_bytes_max> room;
      HaveWriter events{room};
      static_cast<void>(events.add(context_.streams[stream].tag(), Seq{}, page.runs));
      const auto age = static_cast<std::uint32_t>((now - page.newest) / std::chrono::milliseconds{1});
      fx.send(*link, Flow::control,
              wire::Offer{context_.tag, place, context_.own_place(), events.written(), age, 0});
    }
  }
}

void Multicast::on(Time now, const LinkInfo& from, const wire::Offer& m, Effects& fx) {
  HaveReader reader{m.events};
  if (!reader.next(have_entry_)) return fx.refuse(DropReason::malformed, from.id, from.peer, context_.tag);
  if (m.to != context_.own_place()) {
    wire::Offer next = m;
    if (pass_on(next.hops, from, fx)) return;
    if (const auto link = courier_.toward(m.to, fx)) fx.send(*link, Flow::control, next);
    return;
  }
  if (!started_ || have_entry_.tag == own_tag_ || now - taking_since_ < std::chrono::milliseconds{m.age_ms})
    return;
  const auto index = context_.streams.find(have_entry_.tag);
  if (!index) {
    const Tombstone* retired = context_.streams.retired().find(have_entry_.tag);
    return voucher_.ask_holder(have_entry_.tag, retired ? retired->frontier : Seq{}, m.holder, fx);
  }
  const Stream& s = context_.streams[*index];
  const auto lacked =
      std::ranges::find_if(have_entry_.runs, [&](const SeqRange& run) { return !s.accounted(run); });
  if (lacked == have_entry_.runs.end()) return;
  if (s.sparse())
    voucher_.on_holder(now, *index, m.holder, fx, lacked->first);
  else
    voucher_.ask_holder(s.tag(), s.frontier(), m.holder, fx);
}

}  // namespace boato
