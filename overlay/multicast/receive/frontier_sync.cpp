// SPDX-License-Identifier: Apache-2.0
#include "overlay/multicast/receive/frontier_sync.hpp"

#include "overlay/base/ranges_answer.hpp"
#include "overlay/multicast/base/common.hpp"
#include "overlay/roster/member_dial.hpp"

#include <algorithm>
#include <array>
#include <vector>

namespace boato {
namespace {

// Streams that do not fit into one message wait for a later comparison.
constexpr std::size_t frontiers_bytes_max = 8 * 1024;

// Whether a peer's entry includes everything that this member has of the stream.
bool entry_covers(const HaveEntry& entry, const Stream& own) {
  Stream theirs{entry.tag};
  theirs.skip(entry.upto);
  Fresh unused;
  for (const SeqRange& run : entry.runs) theirs.account(run, unused);
  return theirs.accounted(SeqRange{Seq{1}, own.frontier()}) &&
         std::ranges::all_of(own.above().ranges(),
                             [&](const SeqRange& run) { return theirs.accounted(run); });
}

// Members have different parts of a sparse stream, so only replicas can compare it.
bool is_compared(const Stream& stream, StreamSet::Among among) {
  return !stream.sparse() || among == StreamSet::Among::all;
}

// A stream with the digest 0 counts like one that this member does not know.
std::vector<RangeEntry> stream_digests(const StreamSet& streams, StreamSet::Among among) {
  std::vector<RangeEntry> entries;
  entries.reserve(streams.size());
  streams.each([&](StreamIndex, const Stream& stream) {
    if (const std::uint64_t digest = StreamSet::digest(stream, among); digest != 0)
      entries.push_back({stream.tag().raw(), digest});
  });
  return entries;
}

// The callbacks of a comparison by ranges. A short range is sent as a list of frontiers.
struct StreamRanges {
  const StreamSet& streams;
  std::span<const StreamTag> listed_by_peer;  // The tags are sorted.
  HaveWriter& frontiers;
  std::vector<StreamIndex>& peer_lacks;

  bool tell(std::span<const RangeEntry> own) {
    return std::ranges::all_of(own, [&](const RangeEntry& entry) {
      const auto index = streams.find(StreamTag{entry.place});
      return index && frontiers.add(streams[*index]);
    });
  }
  void told(std::span<const RangeEntry> own) {
    for (const RangeEntry& entry : own)
      if (!std::ranges::binary_search(listed_by_peer, StreamTag{entry.place})) ours(entry);
  }
  void ours(const RangeEntry& entry) {
    if (const auto index = streams.find(StreamTag{entry.place})) peer_lacks.push_back(*index);
  }
  // The peer's streams arrive as frontiers, and never as a list of digests.
  static void theirs(const RangeEntry&) {}
};

}  // namespace

StreamSet::Among FrontierSync::shared_with(const PeerId& peer) const {
  const bool both_replicas =
      context_.kept && context_.replicas->has(context_.self.id) && context_.replicas->has(peer);
  return both_replicas ? StreamSet::Among::all : StreamSet::Among::common;
}

// Rounds alternate between mesh neighbours and all linked receivers. Every fourth round also dials a random
// member, because each half of a split mesh agrees with itself.
std::optional<LinkId> FrontierSync::pick_partner(std::uint64_t round, Effects& fx) {
  if (context_.has_sponsor()) return std::nullopt;
  // A replica can compare its sparse streams only with another replica.
  if (context_.kept && round % 4 == 3)
    if (const auto replica = random_replica_link(context_, rng_)) return replica;
  const auto linked = receivers_.all();
  std::optional<LinkId> partner;
  if ((round % 2 == 0 || linked.empty()) && !mesh_.links().empty())
    partner = mesh_.links()[rng_.index(mesh_.links().size())];
  else if (!linked.empty())
    partner = linked[rng_.index(linked.size())].link;
  if (round % 4 == 1) {
    const MemberRecord* member = context_.roster.random(rng_, context_.self.id);
    if (member && !context_.links.find(member->id) && member->dialable &&
        !context_.roster.suspected(member->id))
      fx.dial(dial_member(*member));  // The comparison follows when the link is up.
  }
  return partner;
}

void FrontierSync::compare(Time now, LinkId with, Effects& fx, std::chrono::milliseconds wait) {
  if (!repairs()) return;
  // A member that does not receive events still advertises its own stream.
  if (!comparable()) return mesh_.tell_all(with, fx);
  const LinkInfo* link = context_.links.find(with);
  const StreamSet::Among among = link ? shared_with(link->peer) : StreamSet::Among::common;
  std::array<std::byte, frontiers_bytes_max> buffer;
  HaveWriter recent{buffer};
  std::uint64_t unlisted_digest = context_.streams.digest(among);
  context_.streams.each_changed(0, [&](StreamIndex index, const Stream& stream) {
    if (!is_compared(stream, among)) return true;
    if (now - context_.streams.last_change(index) > context_.config.frontiers_lately ||
        recent.entries() == context_.config.frontiers_told || !recent.add(stream))
      return false;
    unlisted_digest -= StreamSet::digest(stream, among);
    return true;
  });
  fx.send_within(wait, with, Flow::control,
                 wire::Frontiers{context_.tag, unlisted_digest, recent.written(), {}});
  fx.count(Counter::comparisons);
}

void FrontierSync::on(Time now, const LinkInfo& from, const wire::Frontiers& message, Effects& fx) {
  if (!well_formed_have(message.streams)) return refuse_malformed(context_, from, fx);
  if (!comparable()) {
    if (repairs() && !participation_.receiving()) mesh_.tell_all(from.id, fx);
    return;
  }
  const StreamSet& streams = context_.streams;
  const StreamSet::Among among = shared_with(from.peer);
  std::vector<StreamIndex> peer_lacks;
  std::vector<StreamTag> listed;
  std::uint64_t unlisted_digest = streams.digest(among);
  HaveReader reader{message.streams};
  for (HaveEntry entry; reader.next(entry);) {
    listed.push_back(entry.tag);
    const auto index = streams.find(entry.tag);
    if (!index) continue;
    const Stream& stream = streams[*index];
    unlisted_digest -= StreamSet::digest(stream, among);
    if (is_compared(stream, among) && !entry_covers(entry, stream)) peer_lacks.push_back(*index);
  }
  detector_.on_frontiers(now, from, message.streams, fx);

  if (!message.ranges.empty()) {
    std::ranges::sort(listed);
    std::array<std::byte, frontiers_bytes_max> buffer;
    HaveWriter frontiers{buffer};
    std::array<std::byte, ranges_bytes_max> ranges_buffer;
    ByteWriter ranges{ranges_buffer};
    StreamRanges side{streams, listed, frontiers, peer_lacks};
    if (!answer_ranges(stream_digests(streams, among), message.ranges, ranges, side))
      return refuse_malformed(context_, from, fx);
    if (ranges.used() > 0)
      fx.send(from.id, Flow::control,
              wire::Frontiers{context_.tag, 0, frontiers.written(), ranges.written()});
  } else if (unlisted_digest != message.rest) {
    // If only this member has recent changes, they are the likely difference and cheaper to send than ranges.
    if (message.streams.empty() && has_recent_change(now, among))
      compare(now, from.id, fx);
    else
      begin_ranges(from.id, among, fx);
  }
  send_have(from.id, peer_lacks, fx);
}

// The member that requested the mesh link begins the comparison. Both do if their requests crossed.
void FrontierSync::on(Time now, const LinkInfo& from, const wire::Mesh& message, Effects& fx) {
  const bool was_neighbour = mesh_.has(from.id), requested = mesh_.asks(from.id);
  mesh_.on(now, from, message, fx);
  if (was_neighbour || !mesh_.has(from.id)) return;
  voucher_.on_neighbour(now);
  if (requested) compare(now, from.id, fx, mesh_.building_wait());
}

// A frontier costs ten bytes and a comparison costs a round trip, so a few frontiers are simply sent.
void FrontierSync::on_new_receiver(Time now, LinkId link, Effects& fx) {
  if (!context_.reliable) return;
  const bool has_few_streams = context_.streams.size() <= context_.config.frontiers_uncompared;
  if (!mesh_.has(link)) {
    // A publisher may be the only holder of its events, and its mesh may contain no receiver.
    if (has_few_streams && !context_.replicas && !participation_.receiving()) mesh_.tell_all(link, fx);
  } else if (has_few_streams) {
    mesh_.on_interest(now, link);
  } else {
    compare(now, link, fx);
  }
}

void FrontierSync::on_lag_ended(Time now, LinkId link, Effects& fx) {
  if (receivers_.has(link) && !context_.has_sponsor()) compare(now, link, fx);
}

// A change of a stream that is not compared must not count, or two members would exchange empty lists in a
// loop.
bool FrontierSync::has_recent_change(Time now, StreamSet::Among among) const {
  bool found = false;
  context_.streams.each_changed(0, [&](StreamIndex index, const Stream& stream) {
    if (!is_compared(stream, among)) return true;
    found = now - context_.streams.last_change(index) <= context_.config.frontiers_lately;
    return false;
  });
  return found;
}

void FrontierSync::begin_ranges(LinkId with, StreamSet::Among among, Effects& fx) {
  std::array<std::byte, frontiers_bytes_max> buffer;
  HaveWriter frontiers{buffer};
  std::array<std::byte, ranges_bytes_max> ranges_buffer;
  ByteWriter ranges{ranges_buffer};
  std::vector<StreamIndex> unused;
  StreamRanges side{context_.streams, {}, frontiers, unused};
  begin_unequal_ranges(stream_digests(context_.streams, among), static_cast<std::uint32_t>(rng_.next()),
                       ranges, side);
  fx.send(with, Flow::control, wire::Frontiers{context_.tag, 0, frontiers.written(), ranges.written()});
}

// HAVE ends the comparison: the peer does not answer it, and pulls what it lacks.
void FrontierSync::send_have(LinkId to, std::span<StreamIndex> streams, Effects& fx) const {
  if (streams.empty()) return;
  std::ranges::sort(streams);
  std::array<std::byte, frontiers_bytes_max> buffer;
  HaveWriter writer{buffer};
  for (std::size_t i = 0; i < streams.size(); ++i)
    if ((i == 0 || streams[i] != streams[i - 1]) && !writer.add(context_.streams[streams[i]])) break;
  fx.send(to, Flow::control, wire::Have{context_.tag, writer.written()});
  fx.count(Counter::have_sent);
}

}  // namespace boato
