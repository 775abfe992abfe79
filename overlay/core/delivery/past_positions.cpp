// SPDX-License-Identifier: Apache-2.0
#include "overlay/core/delivery/past_positions.hpp"

#include "overlay/core/base/peer_context.hpp"
#include "overlay/core/base/topic_state.hpp"
#include "overlay/multicast/base/common.hpp"
#include "overlay/past/reading.hpp"
#include "overlay/sequencer/order_voter.hpp"

#include <algorithm>

namespace boato {
namespace {

const KeptStream* kept_of(const TopicState& topic, StreamIndex index) {
  return topic.replica() ? topic.replication->holder->kept().find(topic.streams[index].tag()) : nullptr;
}

// The store had no events of the topic when this process started.
bool has_begun_empty(const TopicState& topic) {
  const KeptStreams& kept = topic.replication->holder->kept();
  return kept.list.end == 0 &&
         std::ranges::all_of(kept.all(), [](const KeptStream& stream) { return stream.recovered == Seq{}; });
}

// The cache knows of every batch that this peer has got since then.
bool has_all_arrivals_since(const PeerContext& peer, const TopicState& topic, Time moment) {
  const Time began = topic.replica() && topic.on_disk() ? peer.started : topic.opening.at;
  return began <= moment && peer.cache.has_all_since(moment, topic.slot);
}

// This replica has copied the topic from the others since then, so old events have reached it late.
bool is_newcomer(const TopicState& topic, Time moment) {
  return topic.replica() && topic.replication->copied_at > moment;
}

// Calls f(const ArrivalSpan&) for the cached batches of the stream, and for those that have left or bypassed
// the cache. A batch that was read from the store again has several arrivals.
template <class F>
void each_arrival(const PeerContext& peer, const TopicState& topic, StreamIndex index, const F& f) {
  if (const KeptStream* kept = kept_of(topic, index)) std::ranges::for_each(kept->copied.all(), f);
  std::ranges::for_each(peer.cache.earlier_arrivals(topic.slot, index), f);
  peer.cache.each(topic.slot, index, {Seq{1}, topic.streams[index].highest()}, [&](const CachedBatch& batch) {
    f(ArrivalSpan{batch.first, batch.last, batch.at, batch.at});
    return true;
  });
}

// A replica in memory keeps no trace of what it has had before a restart, or has taken over from another one.
// Any batch that has come by repair may then be old.
Seq highest_repaired(const PeerContext& peer, const TopicState& topic, StreamIndex index, Time moment) {
  const Stream& stream = topic.streams[index];
  if (!topic.replica() || topic.on_disk() || stream.tag() == topic.multicast.own_tag()) return {};
  const TopicRecord* record = peer.directory.find(topic.tag);
  const bool has_restarted =
      peer.started > moment && (!record || record->predates(peer.self.id, peer.self.incarnation));
  if (topic.replication->number == 1 && !has_restarted) return {};
  Seq highest;
  peer.cache.each(topic.slot, index, {Seq{1}, stream.highest()}, [&](const CachedBatch& batch) {
    if (batch.hops == 0) highest = batch.last;
    return true;
  });
  return highest;
}

PastPosition position_at(const PeerContext& peer, const TopicState& topic, StreamIndex index, Time moment) {
  const Stream& stream = topic.streams[index];
  if (topic.streams.last_change(index) < moment) return {stream.tag(), stream.highest(), stream.highest()};
  Seq came_before, before_later = stream.frontier(), undated;
  each_arrival(peer, topic, index, [&](const ArrivalSpan& span) {
    if (span.to < moment)
      came_before = std::max(came_before, span.last);
    else if (span.from >= moment)
      before_later = std::min(before_later, seq_before(span.first));
    else
      undated = std::max(undated, span.last);
  });
  // The frontier of any other member also passes filtered and lost events, whose age it does not know.
  const bool gets_all = topic.replica() || stream.tag() == topic.multicast.own_tag();
  const Seq most = std::max({came_before, undated, gets_all || !stream.sparse() ? before_later : Seq{}});
  const bool is_exact = gets_all && undated == Seq{} && has_all_arrivals_since(peer, topic, moment);
  // Recovered events are known only to be older than this process, even if they have entered the cache since.
  const KeptStream* kept = kept_of(topic, index);
  const Seq recovered = kept ? kept->recovered : Seq{};
  return {stream.tag(), std::max(is_exact ? most : came_before, peer.started <= moment ? recovered : Seq{}),
          std::max({most, recovered, highest_repaired(peer, topic, index, moment)})};
}

// Each committed event that has arrived since then has taken one number.
std::optional<std::uint64_t> number_at(const PeerContext& peer, const TopicState& topic, Time moment) {
  if (!topic.replica() || !topic.voter() || is_newcomer(topic, moment)) return std::nullopt;
  const bool has_all_arrivals =
      has_all_arrivals_since(peer, topic, moment) ||
      (topic.on_disk() && has_begun_empty(topic) && peer.cache.has_all_since(peer.started, topic.slot));
  if (topic.streams.last_change() >= moment && !has_all_arrivals) return std::nullopt;
  std::uint64_t later = 0;
  bool is_exact = true;
  topic.streams.each([&](StreamIndex index, const Stream& stream) {
    if (topic.streams.last_change(index) < moment) return;
    const Seq decided = topic.voter()->log().decided(stream.key());
    const PastPosition position = position_at(peer, topic, index, moment);
    Seq arrived;
    each_arrival(peer, topic, index,
                 [&](const ArrivalSpan& span) { arrived = std::max(arrived, span.last); });
    is_exact = is_exact && position.least == position.most;
    later += std::max(std::min(arrived, decided), position.most).raw() - position.most.raw();
  });
  // An entry whose payload has not arrived yet has no date.
  const OrderLog& log = topic.voter()->log();
  const std::uint64_t newest = log.number_at(std::clamp(log.whole(), log.base(), log.committed()) + 1) - 1;
  return is_exact ? std::optional{newest - std::min(newest, later)} : std::nullopt;
}

}  // namespace

DeliveryStart delivery_start_of(const TopicState& topic) {
  DeliveryStart start;
  topic.streams.each([&](StreamIndex index, const Stream& stream) {
    const Seq skipped = topic.delivery.start_of(index);
    if (skipped > Seq{}) start.streams.emplace(stream.tag(), skipped);
  });
  if (const TotalOrder* total = topic.delivery.total()) {
    start.number = total->skipped();
    start.next_number = total->next_number();
  }
  return start;
}

DeliveryStart cursor_start_of(const PeerContext& peer, const TopicState& topic, ReaderId reader) {
  DeliveryStart start;
  const Reading* reading = topic.readers.find(reader);
  if (!reading || !reading->began_cursor) return start;
  start.number = *reading->began_cursor;
  for (const StreamSpan& span : reading->reader.starts())
    start.streams.emplace(peer.stream_tag(topic.id, {span.publisher, span.incarnation}), span.upto);
  return start;
}

PastPositions positions_at(const PeerContext& peer, const TopicState& topic, Time earliest, Time latest) {
  PastPositions past;
  past.is_intact_replica = topic.replica() && topic.replication->is_whole() && !topic.replication->lost;
  past.number = number_at(peer, topic, earliest);
  const Time copied = is_newcomer(topic, latest) ? topic.replication->copied_at + Duration{1} : latest;
  topic.streams.each([&](StreamIndex index, const Stream& stream) {
    // A newcomer has not copied its own events, so it knows their age.
    const Time until = stream.tag() == topic.multicast.own_tag() ? latest : copied;
    PastPosition position = position_at(peer, topic, index, until);
    if (earliest < until) position.least = position_at(peer, topic, index, earliest).least;
    // A stream that has begun since then is listed too, because a late start may have skipped its events.
    if (stream.highest() > Seq{} || position.stream == topic.multicast.own_tag())
      past.streams.push_back({position.stream, std::min(position.least, position.most), position.most});
  });
  // A replica in memory learns tombstones from others, without their time.
  const bool was_present = (topic.on_disk() && topic.replica() ? peer.started : topic.opening.at) <= earliest;
  const bool was_idle = was_present && topic.streams.last_change() < earliest;
  const auto add_ended = [&](StreamTag stream, Seq last, bool had_ended) {
    past.streams.push_back({stream, had_ended ? last : Seq{}, last});
  };
  for (const Tombstone& retired : topic.streams.retired().all())
    add_ended(retired.tag, retired.frontier, was_present && retired.mentioned < earliest);
  if (topic.replica())
    for (const KeptStream& kept : topic.replication->holder->kept().all())
      if (!topic.streams.find(kept.tag) && !topic.streams.retired().find(kept.tag))
        add_ended(kept.tag, kept.stored.frontier(), was_idle);
  return past;
}

}  // namespace boato
