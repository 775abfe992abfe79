// SPDX-License-Identifier: Apache-2.0
#include "overlay/core/replicas/repeats.hpp"

#include "overlay/base/identity_mutants.hpp"
#include "overlay/core/base/topic_state.hpp"
#include "overlay/replica/ram_store.hpp"

#include <algorithm>

namespace boato {

namespace {

bool any_contradicts(std::span<const EventRef> stored, const wire::BatchView& batch) {
  return std::ranges::any_of(stored, [&](const EventRef& bytes) {
    const auto view = wire::parse_batch(bytes.bytes(), wire::payload_bytes_limit);
    return view && contradicts(*view, batch);
  });
}

void contest_stream(PeerContext& peer, TopicState& topic, StreamTag stream, const wire::BatchView& batch) {
  peer.fx.drop(DropReason::store_refused, topic.tag, batch.publisher, batch.count);
  if (topic.replication->holder->repeats().contest(stream))
    peer.fx.tell({TopicNotice::Kind::contested, topic.application_topic().tag, batch.publisher, 0, {}});
}

void read_next_repeat(PeerContext& peer, TopicState& topic) {
  if (const RepeatCheck::Claim* claim = topic.replication->holder->repeats().start_read())
    peer.fx.read({LinkId{}, topic.tag, topic.id, RepeatCheck::reader, {claim->open}});
}

}  // namespace

// Only a linked publisher gets receipts. The numbers in an order channel get none.
bool check_repeat(PeerContext& peer, TopicState& topic, const LinkInfo& from, const RamStore& memory) {
  const Arrived& seen = *topic.multicast.last_received();
  Holder& log = *topic.replication->holder;
  const StreamTag stream = topic.streams[seen.stream].tag();
  read_next_repeat(peer, topic);  // repeats a read that has failed
  const KeptStream* kept = log.kept().find(stream);
  const SeqRange events{seen.batch.first, seen.batch.last()};
  if (!kept || events.first > std::max(kept->asked_upto, kept->stored.highest()) || topic.is_channel() ||
      !peer.links.find(seen.batch.publisher) || BOATO_MUTANT(mutant::image_repeats_incarnation))
    return true;
  if (log.repeats().is_contested(stream)) return log.lacks(stream, events);
  if (const auto missing = Holder::missing(*kept, events); missing.size() == 1 && missing.front() == events)
    return true;

  // After a restart the multicast takes a stored batch for a new one, and the cache has only this copy.
  std::vector<EventRef> known;
  peer.cache.each(topic.slot, seen.stream, events, [&](const CachedBatch& cached) {
    if (cached.bytes.bytes().data() != seen.bytes.bytes().data()) known.push_back(cached.bytes);
    return true;
  });
  if (!topic.on_disk()) memory.read(topic.id, kept->key, events, known);
  const bool differs = any_contradicts(known, seen.batch);
  if (!differs && (!topic.on_disk() || contain_all(known, events))) return true;

  // Without the signature, any peer could stop a publisher's receipts.
  if (!topic.multicast.verify_last_received(from, peer.fx)) return false;
  if (differs) {
    contest_stream(peer, topic, stream, seen.batch);
    return false;
  }
  log.repeats().add(stream, seen.bytes);
  read_next_repeat(peer, topic);
  return true;
}

void on_repeat_read(PeerContext& peer, TopicState& topic, const StreamSpan& span, const ReadAnswer& answer) {
  Holder& log = *topic.replication->holder;
  const RepeatCheck::Claim* claim = log.repeats().awaiting(span);
  if (!claim) return;
  if (answer.failed) return log.repeats().finish_read(span.from);
  const StreamTag stream = claim->stream;
  const wire::BatchView batch = wire::view_of(claim->batch.bytes());
  if (any_contradicts(answer.batches, batch)) contest_stream(peer, topic, stream, batch);
  const bool is_cut = answer.more && !answer.batches.empty();
  log.repeats().finish_read(is_cut ? wire::view_of(answer.batches.back().bytes()).last() : span.upto);
  log.acknowledge_again(stream);
  log.tell(peer.fx);
  read_next_repeat(peer, topic);
}

}  // namespace boato
