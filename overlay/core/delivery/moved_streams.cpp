// SPDX-License-Identifier: Apache-2.0
#include "overlay/core/delivery/moved_streams.hpp"

#include "overlay/core/base/peer_context.hpp"
#include "overlay/core/base/topic_state.hpp"
#include "overlay/effects/unknown_loss.hpp"

#include <algorithm>
#include <chrono>
#include <vector>

namespace boato {
namespace {

// Beyond this, the next entry of a forgotten publisher can cause a second gap.
constexpr std::size_t moved_streams_max = 4096;

std::uint64_t milliseconds_between(Time from, Time to) {
  return static_cast<std::uint64_t>((to - from) / std::chrono::milliseconds{1});
}

}  // namespace

wire::Resumption left_behind(Time now, const PeerContext& peer, const TopicState& loser) {
  const auto own = loser.streams.find(loser.multicast.own_tag());
  if (!own || loser.own_stream.empty()) return {};
  // An evicted event is no younger than the next one that is held.
  wire::Resumption evicted;
  Seq held;
  peer.cache.each(loser.slot, *own, {Seq{1}, loser.own_stream.last()}, [&](const CachedBatch& batch) {
    if (batch.first > next(held))
      evicted = {batch.first.raw() - 1, milliseconds_between(batch.at, now), true};
    held = std::max(held, batch.last);
    return true;
  });
  if (held == loser.own_stream.last()) return evicted;
  return {loser.own_stream.last().raw(), milliseconds_between(loser.streams.last_change(*own), now), true};
}

bool note_left_behind(TopicState& winner, const wire::Resumption& events) {
  if (events.after == 0 || !winner.delivery.total() || winner.on_disk()) return false;
  winner.own_stream.note_resumed(events);
  return true;
}

void report_left_behind(Time now, PeerContext& peer, TopicState& topic, const MemberRecord& member) {
  wire::ResumedRosterEntry entry;
  if ((member.flags & wire::flag_moved) == 0 || member.id == peer.self.id || !topic.delivery.total() ||
      !wire::decode_record(member.body(), entry))
    return;
  // Later entries of the publisher repeat the age that the events had at the move, so only its first entry
  // counts. A subscription that becomes ready after that entry is newer than the events.
  std::vector<StreamKey>& known = topic.ordering->moved_streams;
  const StreamKey stream{member.id, member.incarnation};
  if (std::ranges::count(known, stream) > 0) return;
  if (known.size() == moved_streams_max) known.erase(known.begin());
  known.push_back(stream);
  const Time ready_at = topic.progress.ready_at();
  if (topic.progress.ready_sent() && milliseconds_between(ready_at, now) > entry.resumption.idle_ms)
    UnknownLoss{LossCause::other_declaration, topic.tag, peer.self.wall_us(ready_at), {}, member.id}.report(
        peer.fx);
}

}  // namespace boato
