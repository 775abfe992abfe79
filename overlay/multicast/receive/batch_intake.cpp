// SPDX-License-Identifier: Apache-2.0
#include "overlay/multicast/receive/batch_intake.hpp"

#include "overlay/base/bytes.hpp"
#include "overlay/multicast/base/common.hpp"
#include "overlay/multicast/base/mutants.hpp"
#include "overlay/multicast/repair/retirement.hpp"
#include "overlay/wire/placeholder.hpp"
#include "overlay/wire/target.hpp"

#include <algorithm>
#include <utility>

namespace boato {
BatchIntake::Outcome BatchIntake::receive(Time now, const LinkInfo& from, const EventRef& bytes,
                                          std::uint8_t hops, Effects& fx, const Recipient* listed,
                                          bool is_verified) {
  if (!validate(from, bytes, hops, fx, is_verified)) return Outcome::invalid;
  const wire::BatchView& batch = current_.batch;
  if (listed && listed->skip >= batch.first.raw()) {
    refuse_malformed(context_, from, fx);
    return Outcome::invalid;
  }
  if (!participation_.receiving()) return drop(DropReason::unwanted, fx);
  if (hops == 0 && may_be_retired()) return drop(DropReason::stale, fx);
  if (gate_ && gate_(from, current_)) return Outcome::dropped;
  const StreamSet::Place place = context_.streams.find_or_add(now, {batch.publisher, batch.incarnation});
  if (place.found == StreamSet::Found::full) return drop_at_stream_limit(fx);

  const StreamIndex stream = place.index;
  current_.stream = stream;
  mesh_.knows_run(from.id, stream, events());
  // Own events enter through add_own() only. The own replica may still lack them, if its disk was full.
  if (batch.publisher == context_.self.id && batch.incarnation == context_.self.incarnation) {
    has_stream_ = hops == 0 && is_known();
    return Outcome::duplicate;
  }
  announce_if_large(now, fx);
  has_stream_ = true;
  if (is_beyond_history_window()) {
    puller_.wanted(now, stream, batch.last(), from.id);
    return drop(DropReason::window, fx);
  }
  if (listed) {
    const bool had_holes = !context_.streams[stream].sparse() && !context_.streams[stream].complete();
    sparse_.make_sparse(stream);
    // The Voucher takes the holes over from the Puller, even if this batch is a duplicate.
    if (had_holes) voucher_.on_hole(now, stream);
    sparse_.skip_filtered(now, stream, *listed, batch.first);
  }
  if (context_.streams[stream].sparse()) sparse_.note_moved(stream);
  // Neighbours may have advertised the stream before this first batch of it arrived.
  if (place.heard > Seq{} && !receives_subset(context_, stream) && participation_.started())
    puller_.rumoured(now, stream, place.heard, from.id);
  if (listed && is_blocked_anycast(from, *listed) && decline(now)) return Outcome::declined;
  return account(now, from, listed != nullptr, fx);
}

// The acknowledgement of such an event is its receipt, and the event would be lost if this process ended
// while it waits behind a hole. The last candidate takes it all the same. So do a replica and a parent of
// leaves, which get every event in any case.
bool BatchIntake::is_blocked_anycast(const LinkInfo& from, const Recipient& listed) const {
  const wire::BatchView& batch = current_.batch;
  if (next(context_.streams[current_.stream].frontier()) >= batch.first || !context_.fifo ||
      !context_.basic() || !participation_.started() || from.peer != batch.publisher || listed.tag == 0 ||
      is_known())
    return false;
  const wire::Target target = wire::target_of_batch(batch);
  const MemberRecord* own = context_.roster.find(context_.self.id);
  return target.count() > 1 && target.key(0) == context_.self.id && !context_.kept && own &&
         (own->flags & wire::flag_parent) == 0;
}

// A declined event is a hole itself until its publisher vouches for it. If that hole counted, each declined
// event would cause the next one.
bool BatchIntake::decline(Time now) {
  std::erase_if(declined_, [&](const auto& entry) {
    const auto stream = context_.streams.find(entry.first);
    return !stream || context_.streams[*stream].frontier() >= entry.second.last;
  });
  const Stream& stream = context_.streams[current_.stream];
  SeqRange& declined = declined_.try_emplace(stream.tag(), events()).first->second;
  if (next(stream.frontier()) >= declined.first) return false;
  declined.last = std::max(declined.last, current_.batch.last());
  voucher_.on_refused(now, current_.stream, current_.batch.last());
  return true;
}

bool BatchIntake::validate(const LinkInfo& from, const EventRef& bytes, std::uint8_t hops, Effects& fx,
                           bool is_verified) {
  has_stream_ = false;
  const auto batch = parse_in(context_, bytes);
  if (!batch) {
    refuse_malformed(context_, from, fx);
    return false;
  }
  current_.batch = *batch;
  current_.bytes = bytes;
  current_.hops = hops;
  // No link attests an unsigned batch: only the contract can allow it.
  if (batch->is_unsigned()) return verify(from, fx);
  const bool from_publisher = from.peer == batch->publisher;
  trust_ = is_verified || (from_publisher && context_.trusts(batch->publisher)) ? Trust::verified
                                                                                : Trust::attested;
  // Nothing of a duplicate REPAIR is kept or forwarded. A duplicate CAST may still have to be forwarded.
  // The core has admitted a placeholder.
  return is_verified || from_publisher || wire::is_placeholder(*batch) || (hops == 0 && is_known()) ||
         verify(from, fx);
}

const Arrived* BatchIntake::on(Time now, const LinkInfo& from, const wire::Repair& repair,
                               const EventRef& bytes, Effects& fx) {
  const Outcome outcome = receive(now, from, bytes, 0, fx, nullptr, repair.is_verified);
  if (repair.last && outcome != Outcome::invalid)
    puller_.on_answered(now, from.id, outcome == Outcome::fresh);
  if (outcome != Outcome::fresh) return nullptr;
  // A publisher also uses REPAIR to push its batches to replicas. That is no sign of a loss.
  const bool pushed = context_.replicas != nullptr && from.peer == current_.batch.publisher && !repair.last;
  if (!pushed) {
    mesh_.on_trouble(now);
    fx.count(Counter::events_pulled, current_.fresh.events());
  }
  return &current_;
}

const Arrived* BatchIntake::add_own(Time now, const wire::BatchView& batch, const EventRef& bytes,
                                    Effects& fx) {
  const StreamSet::Place place =
      context_.streams.find_or_add(now, {batch.publisher, batch.incarnation}, StreamSet::Room::reserved);
  if (place.found == StreamSet::Found::full) return nullptr;
  current_.stream = place.index;
  current_.batch = batch;
  current_.bytes = bytes;
  current_.hops = 0;
  context_.streams.account(now, place.index, events(), current_.fresh);
  BOATO_CHECK(current_.fresh.events() == batch.count);
  context_.cache.put(now, {context_.slot, place.index, Trust::verified}, batch, bytes, fx);
  announce_if_large(now, fx);
  if (context_.reliable) mesh_.on_frontier(now);
  return &current_;
}

bool BatchIntake::verify_for_forwarding(const LinkInfo& from, Outcome outcome, Effects& fx) {
  if (trust_ == Trust::verified) return true;
  if (wire::is_placeholder(current_.batch) || !verify(from, fx)) return false;
  if (outcome == Outcome::fresh) context_.cache.upgrade(cache_id_);
  return true;
}

bool BatchIntake::verify_for_storing(const LinkInfo& from, Effects& fx) {
  BOATO_CHECK(has_stream_);
  if (trust_ == Trust::verified) return true;
  if (!verify(from, fx)) return false;
  // A publisher may have sent two contents with the same numbers, and the cache may hold the other one.
  if (const CachedBatch* cached = context_.cache.find(context_.slot, current_.stream, current_.batch.first);
      cached && text(cached->bytes.bytes()) == text(current_.bytes.bytes()))
    context_.cache.upgrade(cached->id);
  return true;
}

bool BatchIntake::verify(const LinkInfo& from, Effects& fx) {
  if (!signatures_.verify(current_.batch, fx)) {
    fx.refuse(DropReason::forged, from.id, from.peer, context_.tag);
    return false;
  }
  trust_ = Trust::verified;
  return true;
}

bool BatchIntake::is_known() const {
  const auto stream = context_.streams.find(StreamKey{current_.batch.publisher, current_.batch.incarnation});
  return stream && context_.streams[*stream].accounted(events());
}

// True if this peer may have delivered a repaired batch before and has dropped the tombstone since. It cannot
// tell, so it reports the stream as a gap instead of risking a duplicate.
bool BatchIntake::may_be_retired() {
  StreamSet& streams = context_.streams;
  const StreamKey key{current_.batch.publisher, current_.batch.incarnation};
  if (key.incarnation > streams.retired().horizon() || streams.find(key) ||
      publisher_is_present(context_.roster, context_.links, key) ||
      (context_.kept && publisher_may_send(context_.roster, context_.links, key)))
    return false;
  const StreamTag tag = stream_tag_in(context_, key);
  const KeptStream* kept = context_.kept ? context_.kept->find(tag) : nullptr;
  if (streams.find(tag) || streams.retired().find(tag) || (kept && !kept->stored.accounted(events())))
    return false;
  if (StreamSet::Heard* heard = streams.find_heard(tag)) {
    heard->is_retired = true;
    heard->hearsay.prove(heard->upto);  // A signed batch has shown that the stream exists.
  }
  return true;
}

// A member that reads the history from replicas would have to hold back a batch far above its frontier. It
// drops the batch instead, and pulls it when the frontier gets there.
bool BatchIntake::is_beyond_history_window() const {
  if (!participation_.wants_history() || !participation_.started() || !context_.replicas || context_.kept)
    return false;
  const Seq frontier = context_.streams[current_.stream].frontier(), first = current_.batch.first;
  return first > frontier && first.raw() - frontier.raw() > context_.config.early_window;
}

// COMING must precede any frontier that includes the batch, or neighbours would pull it while it is in
// transit.
void BatchIntake::announce_if_large(Time now, Effects& fx) {
  const std::size_t size = current_.bytes.size();
  if (size <= context_.config.bulky_bytes) return;
  puller_.on_bulky(now, size);
  if (context_.reliable && !BOATO_MUTANT(mutant::large_batch_not_announced))
    fx.send(mesh_.links(), Flow::control, wire::Coming{context_.tag, size});
}

BatchIntake::Outcome BatchIntake::account(Time now, const LinkInfo& from, bool listed, Effects& fx) {
  const wire::BatchView& batch = current_.batch;
  const StreamIndex stream = current_.stream;
  Fresh& fresh = current_.fresh;
  context_.streams.account(now, stream, events(), fresh);
  if (fresh.empty() && BOATO_MUTANT(mutant::duplicates_delivered)) fresh.pieces[fresh.count++] = events();

  if (fresh.empty() && fresh.refused) {
    // The stream has too many holes to record another run. The batch is requested again later.
    fx.count(Counter::events_refused, batch.count);
    if (receives_subset(context_, stream))
      voucher_.on_refused(now, stream, batch.last());
    else
      puller_.wanted(now, stream, batch.last(), from.id);
    return drop(DropReason::window, fx);
  }
  if (fresh.empty()) {
    if (listed) voucher_.on_again(stream, batch.first);
    duplicates_ += batch.count;
    fx.count(Counter::events_duplicate, batch.count);
    return Outcome::duplicate;
  }
  received_ += fresh.events();
  fx.count(Counter::events_received, fresh.events());
  cache_id_ = context_.cache.put(now, {context_.slot, stream, trust_, current_.hops, from.id}, batch,
                                 current_.bytes, fx);
  track_holes(now, from.id, listed);
  return Outcome::fresh;
}

void BatchIntake::track_holes(Time now, LinkId from, bool listed) {
  const StreamIndex index = current_.stream;
  const Stream& stream = context_.streams[index];
  const Seq last = current_.batch.last();
  if (receives_subset(context_, index)) {
    if (listed) voucher_.on_again(index, current_.batch.first);
    voucher_.hear(now, index, last);
    voucher_.on_lacked(now, index);
    if (stream.frontier() < last) voucher_.on_hole(now, index);
    return;
  }
  // A replica pulls a sparse stream, and uses the Voucher only to spread how far the stream reaches.
  if (stream.sparse()) voucher_.hear(now, index, last);
  if (!stream.complete() && participation_.started()) puller_.wanted(now, index, stream.highest(), from);
  puller_.on_progress(now, index);
  if (context_.reliable) mesh_.on_frontier(now);
}

BatchIntake::Outcome BatchIntake::drop(DropReason reason, Effects& fx) const {
  fx.drop(reason, context_.tag, current_.batch.publisher, current_.batch.count);
  return Outcome::dropped;
}

BatchIntake::Outcome BatchIntake::drop_at_stream_limit(Effects& fx) {
  const wire::BatchView& batch = current_.batch;
  fx.count(Counter::streams_refused);
  if (std::exchange(last_refused_publisher_, batch.publisher) != batch.publisher)
    fx.tell({TopicNotice::Kind::streams_full, context_.tag, batch.publisher, 0, {}});
  send_no_room(context_.links, context_.tag, batch, wire::StreamLimit::member, context_.streams.size(), fx);
  return drop(DropReason::streams_full, fx);
}

}  // namespace boato
