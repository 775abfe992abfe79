// SPDX-License-Identifier: Apache-2.0
#include "overlay/multicast/publish/batch_sender.hpp"

#include "overlay/multicast/base/common.hpp"
#include "overlay/multicast/base/mutants.hpp"
#include "overlay/multicast/tree/make_duty.hpp"
#include "overlay/wire/leaf_messages.hpp"

#include <algorithm>
#include <utility>

namespace boato {
namespace {

// The next attempt of an anycast reads the event from the cache. A suspension may have outlasted its time
// there.
void renew_in_cache(Time now, const MulticastContext& context, const wire::BatchView& batch,
                    const EventRef& bytes, Effects& fx) {
  const auto own = context.streams.find(StreamKey{batch.publisher, batch.incarnation});
  if (!own) return;
  if (const CachedBatch* cached = context.cache.find(context.slot, *own, batch.first))
    context.cache.drop(cached->id);
  context.cache.put(now, {context.slot, *own, Trust::verified}, batch, bytes, fx);
}

// The leaf fetches the batch if it has not arrived before this frame.
void remind_leaf(const MulticastContext& context, std::uint64_t place, const wire::BatchView& batch,
                 Effects& fx) {
  const auto leaf = members_in(context.roster.all(), {place, place + 1});
  const LinkInfo* link =
      leaf.empty() || !context.reliable ? nullptr : context.links.find(leaf.front().record->id);
  if (!link) return;
  const SingleHaveEntry exists{
      stream_tag_in(context, {batch.publisher, batch.incarnation}), batch.last(), {}};
  fx.send(link->id, Flow::reliable, wire::LeafFrontiers{context.tag, 0, exists.bytes()});
}

}  // namespace

const Arrived* BatchSender::publish(Time now, const wire::BatchView& batch, const EventRef& bytes, bool flood,
                                    Effects& fx) {
  const Arrived* arrived = intake_.add_own(now, batch, bytes, fx);
  if (!arrived) return nullptr;
  log_.append(now, {batch.first, batch.last()});
  retransmitter_.on_published(now);
  send_pending(now, fx);
  if (flood && !router_.last_was_listed() && !summaries_.delays_sending())
    for (const LinkId link : mesh_.links()) caster_.flood(bytes, 0, link, fx);
  return arrived;
}

void BatchSender::send_pending(Time now, Effects& fx) {
  const bool has_route = participation_.guest() || context_.has_sponsor() ? caster_.entry().has_value()
                                                                          : participation_.joined();
  if (!has_route) return;
  const auto own = context_.streams.find(context_.own_tag);
  if (!own) return;
  const Seq last = context_.streams[*own].frontier();
  if (log_.sent_upto() >= last) return;
  if (router_.enabled()) summaries_.need(now, fx);
  if (summaries_.delays_sending()) return;
  const bool alone = retransmitter_.is_alone();
  context_.cache.each(context_.slot, *own, {next(log_.sent_upto()), last}, [&](const CachedBatch& cached) {
    log_.set_sent_upto(cached.last);
    voucher_.hear(now, cached.stream, cached.last);
    if (alone) router_.on_published_alone(cached.last);
    if (!alone && selective_.send(now, cached, fx)) return true;
    send_unfiltered(now, cached, fx);
    retransmitter_.complete_if_no_leaf_matches(cached.bytes, fx);
    return true;
  });
  retransmitter_.complete_if_alone(now, fx);
  log_.set_sent_upto(last);
}

void BatchSender::reroute(Time now, Duty duty, Effects& fx) {
  const auto batch = parse_in(context_, duty.batch);
  if (!batch) return;
  if (duty.is_for_leaf) return remind_leaf(context_, duty.interval.lo, *batch, fx);
  mesh_.on_trouble(now);
  if (context_.has_sponsor()) {
    // TCP delivers what a live parent has not acknowledged yet. The outbox resends earlier incarnations.
    if (!caster_.entry() && batch->incarnation == context_.self.incarnation)
      log_.set_sent_upto(std::min(log_.sent_upto(), seq_before(batch->first)));
    return;
  }
  if (duty.in_person) renew_in_cache(now, context_, *batch, duty.batch, fx);
  if (participation_.guest())
    // The entry has failed. The next entry gets this batch and all later ones.
    log_.set_sent_upto(std::min(log_.sent_upto(), seq_before(batch->first)));
  else if (duty.in_person)
    selective_.on_direct_failed(now, std::move(duty), fx);
  else if (duty.list)
    courier_.take_over(now, duty, batch->publisher, fx);
  else
    caster_.take_over(now, std::move(duty), batch->publisher, fx);
}

// In a centralised topic each voter gets its own copy, because a receipt waits for a quorum of them. A voter
// that misses its copy is pushed the batch later (replica/settling.hpp).
void BatchSender::send_unfiltered(Time now, const CachedBatch& cached, Effects& fx) {
  if (!context_.centralised || BOATO_MUTANT(mutant::central_publisher_sends_to_all)) {
    Duty duty = make_duty(context_, cached.bytes);
    duty.flags = log_.cast_flags(cached.first);
    return caster_.forward(now, duty, context_.self.id, fx);
  }
  for (const PeerId& voter : context_.replicas->voters())
    caster_.forward(now, make_duty_for(context_, cached.bytes, ring_place(voter)), context_.self.id, fx);
}

}  // namespace boato
