// SPDX-License-Identifier: Apache-2.0
#include "overlay/core/delivery/past_positions.hpp"

#include "overlay/core/base/peer_context.hpp"
#include "overlay/core/base/topic_state.hpp"
#include "overlay/multicast/base/common.hpp"

#include <algorithm>

namespace boato {
namespace {

// The cache has every batch that this replica has got since then. A restart hides when its store was written.
bool has_all_arrivals_since(const PeerContext& peer, const TopicState& topic, Time moment) {
  const Time began = topic.replica() && topic.on_disk() ? peer.started : topic.opening.at;
  return began <= moment && peer.cache.has_all_since(moment);
}

// This peer has become a replica since then, so old events have reached it late.
bool is_newcomer(const TopicState& topic, Time moment) {
  return topic.replica() && topic.replication->began_as_nominee && topic.replication->transferred_at > moment;
}

PastPosition position_at(const PeerContext& peer, const TopicState& topic, StreamIndex index, Time moment) {
  const Stream& stream = topic.streams[index];
  if (topic.streams.last_change(index) < moment) return {stream.tag(), stream.highest(), stream.highest()};
  Seq cached_before, before_later = stream.frontier();
  peer.cache.each(topic.slot, index, {Seq{1}, stream.highest()}, [&](const CachedBatch& batch) {
    if (batch.at < moment)
      cached_before = std::max(cached_before, batch.last);
    else
      before_later = std::min(before_later, seq_before(batch.first));
    return true;
  });
  // The frontier of any other member also passes filtered and lost events, whose age it does not know.
  const bool gets_all = topic.replica() || stream.tag() == topic.multicast.own_tag();
  const Seq most = gets_all || !stream.sparse() ? std::max(cached_before, before_later) : cached_before;
  const bool is_exact = gets_all && has_all_arrivals_since(peer, topic, moment);
  return {stream.tag(), is_exact ? most : cached_before, most};
}

// Each event that has arrived since then may have taken one number.
std::optional<std::uint64_t> number_at(const PeerContext& peer, const TopicState& topic, Time moment) {
  if (!topic.ordering || !topic.replica() || is_newcomer(topic, moment) ||
      (topic.streams.last_change() >= moment && !has_all_arrivals_since(peer, topic, moment)))
    return std::nullopt;
  std::uint64_t later = 0;
  peer.cache.each_since(moment, topic.slot, [&](const CachedBatch& batch) {
    later += SeqRange{batch.first, batch.last}.count();
  });
  const std::uint64_t newest = topic.channel().multicast.mark();
  return newest - std::min(newest, later);
}

}  // namespace

PastPositions positions_at(const PeerContext& peer, const TopicState& topic, Time earliest, Time latest) {
  PastPositions past;
  past.is_intact_replica = topic.replica() && topic.replication->is_whole() && !topic.replication->lost;
  past.number = number_at(peer, topic, earliest);
  if (is_newcomer(topic, latest)) latest = topic.replication->transferred_at + Duration{1};
  topic.streams.each([&](StreamIndex index, const Stream&) {
    PastPosition position = position_at(peer, topic, index, latest);
    if (earliest < latest) position.least = position_at(peer, topic, index, earliest).least;
    if (position.most > Seq{} || position.stream == topic.multicast.own_tag())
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
