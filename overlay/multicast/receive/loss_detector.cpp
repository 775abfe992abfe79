// SPDX-License-Identifier: Apache-2.0
#include "overlay/multicast/receive/loss_detector.hpp"

#include "overlay/multicast/base/common.hpp"
#include "overlay/multicast/repair/loss_judge.hpp"
#include "overlay/multicast/repair/retirement.hpp"

#include <algorithm>
#include <vector>

namespace boato {
namespace {

// A publisher announces its frontier only once. A member that is owed every cached event therefore does not
// wait for its start positions.
bool repairs_claims(const MulticastContext& context, const Participation& participation) {
  return participation.started() || (participation.wants_history() && !context.replicas);
}

}  // namespace

void LossDetector::on(Time now, const LinkInfo& from, const wire::Have& have, Effects& fx) {
  if (!well_formed_have(have.streams)) return refuse_malformed(context_, from, fx);
  on_frontiers(now, from, have.streams, fx);
}

void LossDetector::on(Time now, const LinkInfo& from, const wire::Rumour& rumour, Effects& fx) {
  on(now, from, wire::Have{rumour.topic, rumour.held}, fx);
  HaveEntry entry;
  if (!HaveReader{rumour.streams}.next(entry) || !participation_.started() || !context_.reliable ||
      entry.upto == Seq{} || entry.tag == context_.own_tag ||
      puller_.unconfirmed().has(entry.tag, entry.upto))
    return;
  if (const Tombstone* retired = context_.streams.retired().find(entry.tag);
      retired && (entry.upto <= retired->frontier || !context_.streams.start_at(now, entry.tag, Seq{})))
    return;
  const auto stream = context_.streams.find(entry.tag);
  if (stream && !receives_subset(context_, *stream)) puller_.rumoured(now, *stream, entry.upto, from.id);
  if (!stream && context_.streams.hear(entry.tag, entry.upto)) puller_.on_heard(now, from.id);
}

void LossDetector::on(Time now, const LinkInfo& from, const wire::HaveNot& have_not, Effects& fx) {
  if (!well_formed_have(have_not.streams)) return refuse_malformed(context_, from, fx);
  // An empty list declines a START_ASK during the start, and a PULL afterwards.
  if (have_not.streams.empty()) return requester_.on_declined(now, from.peer);
  HaveReader reader{have_not.streams};
  for (HaveEntry entry; reader.next(entry);) {
    if (const auto stream = context_.streams.find(entry.tag)) puller_.on_have_not(now, *stream, from.id);
    puller_.on_have_not(now, entry.tag);
    judge_.on_denied(now, from.peer, entry);
  }
}

void LossDetector::on(Time now, const LinkInfo& from, const wire::Abstention& abstention, Effects& fx) {
  // The denial of a peer that says it is no replica must not count as that of a disk.
  const bool denies = !abstention.denied.empty();
  if (denies && !(context_.on_disk && is_replica(from.peer)))
    return on(now, from, wire::HaveNot{abstention.topic, abstention.denied}, fx);
  const Bytes streams = denies ? abstention.denied : abstention.streams;
  if (!well_formed_have(streams)) return refuse_malformed(context_, from, fx);
  HaveReader reader{streams};
  for (HaveEntry entry; reader.next(entry);) judge_.on_abstained(now, from, entry.tag, fx);
}

// Only a replica knows what has expired. In a topic without replicas, the stream's publisher is believed.
void LossDetector::on(Time now, const LinkInfo& from, const wire::Expired& expired, Effects& fx) {
  if (!well_formed_have(expired.streams)) return refuse_malformed(context_, from, fx);
  if (context_.replicas && !is_replica(from.peer)) return;
  HaveReader reader{expired.streams};
  for (HaveEntry entry; reader.next(entry);) {
    if (!context_.replicas && entry.tag != stream_tag_in(context_, {from.peer, from.incarnation})) continue;
    judge_.on_evicted(now, entry.tag, entry.upto);
    if (const auto stream = context_.streams.find(entry.tag); stream && context_.replicas)
      puller_.on_expired(now, *stream, entry.upto);
  }
}

void LossDetector::on(Time now, const LinkInfo& from, const wire::StartTell& tell, Effects& fx) {
  if (!context_.to_all || !is_replica(from.peer)) return;
  if (!well_formed_have(tell.streams)) return refuse_malformed(context_, from, fx);
  on_frontiers(now, from, tell.streams, fx);
  if (!tell.more) judge_.on_frontiers_named(now, from.peer);
}

bool LossDetector::is_cause_lost(Time now, StreamTag stream, Seq cause, Effects& fx) {
  const auto index = context_.streams.find(stream);
  if (!participation_.started() || (index && cause <= context_.streams[*index].highest())) return false;
  if (!judge_.is_cause_lost(now, stream, cause) ||
      (index ? puller_.misses(*index) : context_.streams.find_heard(stream) != nullptr))
    return false;
  const auto publisher = judge_.holders().publisher_of(stream);
  if (!publisher || !publisher_is_present(context_.roster, context_.links, *publisher))
    positions_.report_unproven(now, LossCause::lost_cause, fx);
  return true;
}

void LossDetector::on_frontiers(Time now, const LinkInfo& from, Bytes frontiers, Effects& fx) {
  if (!participation_.receiving() || !context_.reliable) return;
  StreamSet& streams = context_.streams;
  bool heard_of_unknown = false;
  std::vector<Tombstone> retired;
  HaveReader reader{frontiers};
  for (HaveEntry entry; reader.next(entry);) {
    // No own event can be missing here, whatever the peer claims.
    if (entry.tag == context_.own_tag) {
      if (const auto own = streams.find(entry.tag)) mesh_.knows(from.id, *own, entry.upto);
      continue;
    }
    const Seq highest = entry.runs.empty() ? entry.upto : entry.runs.span().back().last;
    if (const Tombstone* tombstone = streams.retired().find(entry.tag)) {
      streams.retired().mention(now, entry.tag);
      if (highest <= tombstone->frontier) {
        retired.push_back(*tombstone);
        continue;
      }
      // The peer has later events, so the stream is revived if the stream set has room.
      if (!streams.start_at(now, entry.tag, Seq{})) continue;
    }
    if (const auto stream = streams.find(entry.tag))
      on_known_stream(now, from, *stream, entry.upto, highest);
    else if (on_unknown_stream(from, entry.tag, highest))
      heard_of_unknown = true;
  }
  if (heard_of_unknown) puller_.on_heard(now, from.id);
  send_retired(from, context_.tag, retired, fx);
}

// A replica or the publisher is believed. Another member's claim leads to a gap only if a second one agrees.
void LossDetector::on_known_stream(Time now, const LinkInfo& from, StreamIndex index, Seq frontier,
                                   Seq highest) {
  const Stream& stream = context_.streams[index];
  mesh_.knows(from.id, index, frontier);
  if (stream.sparse()) voucher_.hear(now, index, highest);
  if (receives_subset(context_, index) || !repairs_claims(context_, participation_) || highest == Seq{} ||
      stream.accounted(SeqRange{Seq{1}, highest}))
    return;
  if (is_replica(from.peer) || from.is_parent || stream.key().publisher == from.peer)
    puller_.wanted(now, index, highest, from.id);
  else
    puller_.claimed(now, index, highest, from);
}

bool LossDetector::on_unknown_stream(const LinkInfo& from, StreamTag tag, Seq highest) {
  if (!repairs_claims(context_, participation_) || highest == Seq{}) return false;
  const bool is_believed = is_replica(from.peer) || from.is_parent ||
                           tag == stream_tag_in(context_, {from.peer, from.incarnation});
  // A repeated claim starts no search, but can confirm the claim of a second member.
  if (!is_believed && !context_.streams.find_heard(tag) &&
      puller_.unconfirmed().repeats(tag, from.peer, highest))
    return false;
  if (!context_.streams.hear(tag, highest)) return false;
  StreamSet::Heard& heard = *context_.streams.find_heard(tag);
  heard.hearsay.claim(ring_place(from.peer), highest);
  if (is_believed) heard.hearsay.prove(highest);
  // The judge awaits the claimants. A leaf is none, because it holds no events for others. Neither is a
  // leaf's parent, because the next parent answers in its place.
  if (!from.is_parent && !from.leads_to_leaf() && !heard.claimants.full() &&
      std::ranges::count(heard.claimants.span(), from.peer) == 0)
    heard.claimants.push_back(from.peer);
  return true;
}

void LossDetector::expect(Time now, StreamTag tag, Seq upto) {
  if (!participation_.started()) return;
  auto stream = context_.streams.find(tag);
  if (!stream) stream = context_.streams.start_at(now, tag, Seq{});
  if (stream) puller_.wanted(now, *stream, upto, LinkId{});
}

void LossDetector::skip_lost(Time now, std::span<Puller::Lost> ranges) {
  for (const Puller::Lost& entry : ranges) {
    const bool is_first = !context_.streams[entry.stream].begun();
    context_.streams.skip(now, entry.stream, entry.range.last);
    if (!entry.expired && !(is_first && positions_.may_be_too_low())) lost_ += entry.range.count();
    puller_.on_progress(now, entry.stream);
  }
}

}  // namespace boato
