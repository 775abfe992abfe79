// SPDX-License-Identifier: Apache-2.0
#include "overlay/core/replicas/stream_holes.hpp"

#include "overlay/multicast/repair/loss_judge.hpp"
#include "overlay/multicast/repair/retirement.hpp"
#include "overlay/sequencer/order_voter.hpp"
#include "overlay/wire/batch.hpp"

#include <algorithm>

namespace boato {
namespace {

// A skipped event counts as held. That is harmless only if no publisher waits for its receipt.
Seq skippable_upto(const PeerContext& peer, const TopicState& topic, const KeptStream& kept) {
  if (kept.tag == topic.multicast.own_tag())
    return Seq{topic.own_stream.last().raw() - topic.replication->settling.unsettled()};
  // A linked publisher must deny the events itself, and does so only when a quorum has held them.
  if (const LinkInfo* link = peer.links.find(kept.key.publisher);
      link && link->incarnation == kept.key.incarnation && topic.members().find(link->peer) &&
      (!topic.on_disk() || (link->flags & wire::flag_denials) != 0))
    return Seq{UINT64_MAX};
  if (topic.on_disk() || !topic.voter()) return {};
  // The payload of an entry can expire in the leader's memory before a quorum has it.
  const auto leader = topic.voter()->view().holder;
  const OrderLog& log = topic.voter()->log();
  return leader && peer.links.find(*leader) ? log.numbered(kept.key) : log.decided(kept.key);
}

}  // namespace

void store_unsettled(Time now, PeerContext& peer, TopicState& topic, Journal& journal) {
  Replication& r = *topic.replication;
  if (!topic.replica() || r.lost || !journal.has_room()) return;
  const StreamTag own = topic.multicast.own_tag();
  for (const EventRef& bytes :
       r.settling.unsettled_batches({next(r.holder->stored_upto(own)), topic.own_stream.last()}))
    if (const wire::BatchView batch = wire::view_of(bytes.bytes());
        r.holder->lacks(own, {batch.first, batch.last()}))
      r.holder->keep(now, own, batch, bytes, journal, peer.fx);
}

bool skip_lost_holes(Time now, const PeerContext& peer, TopicState& topic) {
  Replication& r = *topic.replication;
  if (!r.is_whole() || !r.set.has(peer.self.id) || r.full.contains(peer.self.id)) return false;
  bool has_skipped = false;
  for (const auto& [stream, holes] : r.catch_up->stubborn_holes()) {
    const KeptStream& kept = *r.holder->kept().find(stream);
    const Seq upto = std::min(holes.last, skippable_upto(peer, topic, kept));
    const Seq lost =
        upto < holes.first ? Seq{} : topic.multicast.judge().judge_unstored(now, stream, {holes.first, upto});
    if (lost < holes.first) continue;
    r.holder->skip_lost(stream, lost);
    has_skipped = true;
  }
  return has_skipped;
}

}  // namespace boato
