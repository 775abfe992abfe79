// SPDX-License-Identifier: Apache-2.0
#include "overlay/multicast/selective/orphan_recovery.hpp"

#include "overlay/multicast/base/common.hpp"
#include "overlay/multicast/base/mutants.hpp"
#include "overlay/multicast/selective/member_routing.hpp"
#include "overlay/wire/target.hpp"

#include <algorithm>
#include <map>

namespace boato {
namespace {

// On average, one round sends offers for a stream to at most so many members.
constexpr std::size_t offered_members_max = 32;
// Each member of an audience costs one unit of work. The budget of a round covers 4,096 events that few
// members want, or 128 events that 1,000 members want.
constexpr std::size_t offer_work_max = std::size_t{128} << 10, offer_work_per_event = 32;
constexpr SeqRange every_number{Seq{1}, Seq{~std::uint64_t{0}}};

// The runs that fit into one OFFER.
struct OfferPage {
  std::vector<SeqRange> runs;
  Time newest{};
};

// Runs are added in rising order.
void add_to_offer(std::vector<OfferPage>& pages, SeqRange run, Time arrived) {
  if (!pages.empty() && next(pages.back().runs.back().last) >= run.first) {
    SeqRange& last = pages.back().runs.back();
    last.last = std::max(last.last, run.last);
  } else {
    if (pages.empty() || pages.back().runs.size() == RangeSet::ranges_max) pages.emplace_back();
    pages.back().runs.push_back(run);
  }
  pages.back().newest = std::max(pages.back().newest, arrived);
}

// The members of an audience that get an offer in a large topic. The two ring neighbours ensure that no
// member is left out. A random member spreads the events quickly, and past members that have crashed or are
// too new.
std::vector<std::uint64_t> sample_of(std::span<const std::uint64_t> places, std::uint64_t own_place,
                                     std::uint16_t draw) {
  const std::size_t n = places.size();
  const auto own = static_cast<std::size_t>(std::ranges::lower_bound(places, own_place) - places.begin());
  return {places[own % n], places[(own + n - 1) % n], places[n * draw >> 16]};
}

}  // namespace

void OrphanRecovery::run_due_rounds(Time now, Effects& fx) {
  for (const StreamIndex stream : voucher_.again()) run_round(now, stream, fx);
  voucher_.again().clear();
}

// The rounds of a stream end when next_round() is not called.
void OrphanRecovery::run_round(Time now, StreamIndex stream, Effects& fx) {
  const Time last_arrival = voucher_.last_came(stream);
  if (last_arrival == Time{} || now - last_arrival >= context_.config.vouch_orphans) return;
  if (BOATO_MUTANT(mutant::orphans_not_forwarded) || router_.has_name_collision()) return;
  if (voucher_.next_round(now, stream) == Voucher::Round::hand_out)
    resend_recent(now, stream, fx);
  else if (!BOATO_MUTANT(mutant::orphans_not_offered))
    send_offers(now, stream, fx);
}

// A batch that another holder has already resent is left out.
void OrphanRecovery::resend_recent(Time now, StreamIndex stream, Effects& fx) {
  std::vector<EventRef> recent;
  const Time last_arrival = voucher_.last_came(stream);
  context_.cache.each(context_.slot, stream, every_number, [&](const CachedBatch& cached) {
    if (last_arrival - cached.at <= context_.config.again_for && !voucher_.was_again(stream, cached.first))
      recent.push_back(cached.bytes);
    return recent.size() < context_.config.again_batches_max;
  });
  for (const EventRef& bytes : recent)
    if (const auto batch = parse_in(context_, bytes); batch && signatures_.verify(*batch, fx))
      router_.resend(now, *batch, bytes, router_.audiences(*batch), fx);
}

void OrphanRecovery::send_offers(Time now, StreamIndex stream, Effects& fx) {
  const std::vector<Offerable> batches = newest_batches(now, stream);
  std::map<std::uint64_t, std::vector<OfferPage>> offers;
  const auto draw = static_cast<std::uint16_t>(rng_.next());
  const bool is_small = context_.roster.receivers().size() <= offered_members_max;
  for (auto batch = batches.rbegin(); batch != batches.rend(); ++batch)
    for (const Audience& audience : batch->audiences)
      for (const std::uint64_t place :
           is_small ? audience.places : sample_of(audience.places, context_.own_place(), draw))
        add_to_offer(offers[place], audience.events, batch->arrived);

  for (const auto& [place, pages] : offers) {
    if (rng_.below(offers.size()) >= offered_members_max) continue;
    const auto link = courier_.toward(place, fx);
    if (!link) continue;
    for (const OfferPage& page : pages) {
      const SingleHaveEntry events{context_.streams[stream].tag(), Seq{}, page.runs};
      const auto age_ms = static_cast<std::uint32_t>((now - page.newest) / std::chrono::milliseconds{1});
      fx.send(*link, Flow::control,
              wire::Offer{context_.tag, place, context_.own_place(), events.bytes(), age_ms, 0});
    }
  }
}

// Events with a target are not offered. A minute later, the target may match members that were not meant.
std::vector<OrphanRecovery::Offerable> OrphanRecovery::newest_batches(Time now, StreamIndex stream) {
  std::vector<const CachedBatch*> candidates;
  context_.cache.each(context_.slot, stream, every_number, [&](const CachedBatch& cached) {
    if (now - cached.at < context_.config.vouch_orphans && !wire::begins_for_some(cached.bytes.bytes()))
      candidates.push_back(&cached);
    return true;
  });
  std::vector<Offerable> newest;
  for (std::size_t work = 0; !candidates.empty() && work < offer_work_max; candidates.pop_back()) {
    const auto batch = parse_in(context_, candidates.back()->bytes);
    if (!batch) continue;
    newest.push_back({candidates.back()->at, router_.audiences(*batch)});
    work += offer_work_per_event * batch->count;
    for (const Audience& audience : newest.back().audiences) work += audience.places.size();
  }
  return newest;
}

void OrphanRecovery::on(Time now, const LinkInfo& from, const wire::Offer& offer, Effects& fx) {
  HaveEntry offered;
  if (!HaveReader{offer.events}.next(offered)) return refuse_malformed(context_, from, fx);
  if (offer.to != context_.own_place()) return relay_to_member(context_, courier_, from, offer, fx);
  if (!participation_.started() || offered.tag == context_.own_tag) return;
  // Events that are older than the subscription need not be delivered.
  if (now - participation_.receiving_since() < std::chrono::milliseconds{offer.age_ms}) return;

  const auto index = context_.streams.find(offered.tag);
  if (!index) {
    const Tombstone* retired = context_.streams.retired().find(offered.tag);
    return voucher_.ask_holder(offered.tag, retired ? retired->frontier : Seq{}, offer.holder, fx);
  }
  const Stream& stream = context_.streams[*index];
  const auto missing =
      std::ranges::find_if(offered.runs, [&](const SeqRange& run) { return !stream.accounted(run); });
  if (missing == offered.runs.end()) return;
  if (stream.sparse())
    voucher_.on_holder(now, *index, offer.holder, fx, missing->first);
  else
    voucher_.ask_holder(stream.tag(), stream.frontier(), offer.holder, fx);
}

}  // namespace boato
