// SPDX-License-Identifier: Apache-2.0
#include "overlay/core/streams/stream_retirer.hpp"

#include "overlay/core/base/topic_state.hpp"
#include "overlay/multicast/repair/retirement.hpp"
#include "overlay/past/reading.hpp"
#include "overlay/sequencer/order_voter.hpp"
#include "overlay/stream/have_codec.hpp"
#include "overlay/wire/records.hpp"

#include <algorithm>
#include <optional>
#include <ranges>
#include <utility>
#include <vector>

namespace boato {
namespace {

// The streams of one publisher that release 0.1.0 tracks, without and with replicas.
constexpr std::size_t legacy_streams = 4, legacy_replicated_streams = 256;
// A failed search for room pauses so long for each stream, which bounds its share of the CPU.
constexpr Duration room_search_pause = std::chrono::microseconds{10};

bool is_legacy(const MemberRecord& member) { return (member.flags & wire::flag_lifecycle) == 0; }

// A peer of release 0.1.0 keeps advertising the streams that others have retired.
bool has_legacy_member(const TopicState& topic) {
  return std::ranges::any_of(topic.members().all(), [](const RingMember& m) { return is_legacy(*m.record); });
}

// A voter of release 0.1.0 ignores the horizon, so it could number a retired stream again.
bool has_legacy_voter(const TopicState& topic) {
  const Roster& roster = topic.members();
  const auto is_legacy_voter = [&](const MemberRecord& m) {
    return is_legacy(m) && topic.replication->set.has(m.id);
  };
  return std::ranges::any_of(roster.all(), [&](const RingMember& m) { return is_legacy_voter(*m.record); }) ||
         std::ranges::any_of(roster.gone(), [&](const Gone& gone) { return is_legacy_voter(*gone.last); });
}

// The list of ended streams needs the present release at all storage nodes.
bool uses_list(const PeerContext& peer, const TopicState& topic) {
  const auto is_earlier = [](const auto& node) {
    return node.second.is_storage_node() && (node.second.flags & wire::flag_indexes) == 0;
  };
  const auto is_earlier_replica = [](const RingMember& member) {
    return (member.record->flags & (wire::flag_replica | wire::flag_indexes)) == wire::flag_replica;
  };
  return topic.lists_ended() && (topic.replication->holder->kept().list.end > 0 ||
                                 (std::ranges::none_of(peer.nodes.all(), is_earlier) &&
                                  std::ranges::none_of(topic.members().all(), is_earlier_replica)));
}

const KeptStream* kept_stream(const TopicState& topic, StreamTag tag) {
  return topic.replica() ? topic.replication->holder->kept().find(tag) : nullptr;
}

// The newest change comes first.
std::vector<StreamIndex> by_last_change(const StreamSet& streams) {
  std::vector<StreamIndex> list;
  list.reserve(streams.size());
  streams.each_changed(0, [&](StreamIndex index, const Stream&) {
    list.push_back(index);
    return true;
  });
  return list;
}

}  // namespace

// Tells whether streams of one topic are finished. It is valid while the roster does not change.
class StreamRetirer::FinishedCheck {
 public:
  FinishedCheck(const PeerContext& peer, const TopicState& topic) : peer_{peer}, topic_{topic} {}

  bool operator()(StreamIndex index) {
    const Stream& stream = topic_.streams[index];
    if (stream.tag() == topic_.multicast.own_tag() || !stream.complete() ||
        topic_.multicast.puller().misses(index))
      return false;
    if (topic_.uses.delivers() && topic_.delivery.explain(index, stream.frontier())) return false;
    return !publisher_present(stream);
  }

 private:
  // The tag of an unnamed stream is a hash, so it is compared with the tags of all members.
  bool publisher_present(const Stream& stream) {
    const Roster& roster = topic_.members();
    if (stream.named()) return publisher_is_present(roster, peer_.links, stream.key());
    if (member_tags_.empty()) {
      for (const RingMember& m : roster.all())
        member_tags_.push_back(peer_.stream_tag(topic_.id, {m.record->id, m.record->incarnation}));
      std::ranges::sort(member_tags_);
    }
    return std::ranges::binary_search(member_tags_, stream.tag());
  }

  const PeerContext& peer_;
  const TopicState& topic_;
  std::vector<StreamTag> member_tags_;
};

bool StreamRetirer::is_cached(const TopicState& topic, StreamIndex stream) const {
  bool cached = false;
  peer_.cache.each(topic.slot, stream, {Seq{1}, topic.streams[stream].highest()}, [&](const CachedBatch&) {
    cached = true;
    return false;
  });
  return cached;
}

bool StreamRetirer::has_expired(const TopicState& topic, StreamIndex stream) const {
  const KeptStream* kept = kept_stream(topic, topic.streams[stream].tag());
  return (!kept || kept->expired() || kept->is_listed()) && !is_cached(topic, stream);
}

// After this time other members have normally dropped the same events from their caches.
Duration StreamRetirer::quiet_period(const TopicState& topic) const {
  return 2 * peer_.config.cache.age_max + wire::retention_in_caches(topic.contract());
}

// False: there is no room for its tombstone.
bool StreamRetirer::retire(Time now, TopicState& topic, StreamIndex stream) const {
  if (topic.streams.retired().size() >= peer_.config.streams.tombstones_max) return false;
  topic.delivery.forget(stream);
  topic.multicast.retire(now, stream);
  return true;
}

// The store remembers every stream that it ever had. Most expired ones therefore start as tombstones.
void StreamRetirer::restore(Time now, TopicState& topic, std::span<const StoredStream> stored) {
  const auto expired = [](const StoredStream& s) { return s.upto <= s.floor && s.above.empty(); };
  const auto is_listed = [](const StoredStream& s) {
    return s.listed_at > 0 && s.upto == s.listed && s.above.empty();
  };
  std::vector<std::pair<StreamTag, const StoredStream*>> streams;
  streams.reserve(stored.size());
  for (const StoredStream& s : stored) streams.emplace_back(peer_.stream_tag(topic.id, s.key), &s);
  std::ranges::sort(streams);  // the containers below are sorted by tag, so they only append
  for (const auto& [tag, stream] : streams) topic.replication->holder->recover(*stream);

  auto newest_first = streams;
  std::ranges::stable_sort(newest_first, std::greater{}, [&](const auto& s) {
    return std::pair{!expired(*s.second), s.second->key.incarnation};
  });
  std::size_t expired_left = peer_.config.streams.expired_kept;
  Fresh fresh;
  for (const auto& [tag, stream] : newest_first) {
    if (is_listed(*stream)) continue;
    if (expired(*stream) && expired_left-- == 0) break;
    const auto place = topic.streams.find_or_add(now, stream->key);
    if (place.found == StreamSet::Found::full) break;
    topic.streams.skip(now, place.index, std::max(stream->floor, stream->upto));
    for (const SeqRange& run : stream->above) topic.streams.account(now, place.index, run, fresh);
    topic.delivery.start_at(place.index, topic.streams[place.index].highest(), peer_.fx);
  }
  for (const auto& [tag, stream] : streams)
    if (!topic.streams.find(tag))
      topic.streams.add_tombstone({tag, std::max(stream->floor, stream->upto),
                                   is_listed(*stream) ? Incarnation{} : stream->key.incarnation, now});
  schedule(now, topic);
}

// The list answers for the stream once its tombstone is gone, so that tombstone must not raise the horizon.
void StreamRetirer::retire_listed(Time now, TopicState& topic, const EndedEntry& entry) {
  StreamSet& streams = topic.streams;
  if (entry.tag == topic.multicast.own_tag()) return;
  if (const auto index = streams.find(entry.tag);
      index && (streams[*index].frontier() != entry.last || !FinishedCheck{peer_, topic}(*index) ||
                !retire(now, topic, *index)))
    return;
  if (const Tombstone* later = streams.retired().find(entry.tag); later && later->frontier > entry.last)
    return;
  static_cast<void>(streams.retired().take(entry.tag));
  streams.add_tombstone({entry.tag, entry.last, {}, now});
  if (const StreamSet::Heard* heard = streams.find_heard(entry.tag); heard && heard->upto <= entry.last)
    streams.take_heard(entry.tag);
}

void StreamRetirer::make_room(Time now, TopicState& topic) {
  StreamSet& streams = topic.streams;
  if (!streams.full() || !topic.retirement.may_make_room(now)) return;
  FinishedCheck finished{peer_, topic};
  // A cached event may still be needed for a write to the store, or for its announcement.
  const auto is_settled = [&](StreamIndex index) {
    const Stream& s = streams[index];
    if (!is_cached(topic, index) || !topic.replica()) return true;
    return topic.replication->holder->stored_upto(s.tag()) >= s.frontier() &&
           (!topic.voter() || topic.voter()->log().decided(s.key()) >= s.frontier());
  };
  std::size_t wanted = streams.size() / 16 + 1;
  const std::vector<StreamIndex> candidates = by_last_change(streams);
  for (const StreamIndex index : candidates | std::views::reverse) {
    if (!finished(index) || !is_settled(index)) continue;
    if (wanted == 0) {
      // A member that has missed the retired streams still hears of this one, and reports it as a gap.
      if (!topic.replication) peer_.cache.forget(topic.slot, index);
      break;
    }
    if (!retire(now, topic, index)) break;
    --wanted;
  }
  if (streams.full())
    topic.retirement.pause_making_room(now + room_search_pause * static_cast<Duration::rep>(streams.size()));
}

// A peer of release 0.1.0 forgets the older streams of a publisher. It would report them as gaps if they were
// still advertised.
void StreamRetirer::on_events(Time now, TopicState& topic, const PeerId& publisher) {
  const std::size_t tracked = topic.replication ? legacy_replicated_streams : legacy_streams;
  if (topic.streams.size() <= tracked) return;
  const auto streams = topic.streams.streams_of(publisher);
  if (streams.size() <= tracked || !has_legacy_member(topic)) return;
  const std::vector<StreamIndex> older{streams.begin(), streams.end() - static_cast<std::ptrdiff_t>(tracked)};
  FinishedCheck finished{peer_, topic};
  for (const StreamIndex index : older)
    if (finished(index)) retire(now, topic, index);
}

void StreamRetirer::schedule(Time now, TopicState& topic) const {
  const bool many = topic.streams.size() + topic.streams.retired().size() > peer_.config.streams.expired_kept;
  if (many) topic.retirement.plan_search(now + peer_.config.cache.age_max / 2);
}

void StreamRetirer::on_deadline(Time now, TopicState& topic, Journal& disk) {
  make_room(now, topic);
  if (topic.retirement.take_search(now)) {
    if (!has_legacy_member(topic)) retire_expired(now, topic);
    prune_tombstones(now, topic);
    if (topic.replica() && !uses_list(peer_, topic)) prune_replica(now, topic, disk);
  }
  schedule(now, topic);
}

void StreamRetirer::retire_expired(Time now, TopicState& topic) {
  const StreamSet& streams = topic.streams;
  const std::size_t keep = peer_.config.streams.expired_kept;
  if (streams.size() <= keep) return;
  // Only replicas know when a stored stream has expired. Other members wait for RETIRED, except for filtered
  // streams, which they do not compare.
  const bool waits_for_replicas = topic.replication && !topic.replica();
  const Time quiet_since = now - quiet_period(topic);
  FinishedCheck finished{peer_, topic};
  std::size_t expired = 0;
  for (const StreamIndex index : by_last_change(streams)) {
    if (streams.last_change(index) > quiet_since || (waits_for_replicas && !streams[index].sparse()))
      continue;
    if (has_expired(topic, index) && finished(index) && ++expired > keep) retire(now, topic, index);
  }
}

// A publisher whose clock is ahead must not raise the horizon, or the repairs of all others would become
// gaps.
void StreamRetirer::prune_tombstones(Time now, TopicState& topic) {
  const StreamSetConfig& config = peer_.config.streams;
  RetiredStreams& retired = topic.streams.retired();
  const std::size_t most = config.tombstones_max / 2;
  if (retired.size() <= config.tombstones_kept) return;
  const Time quiet_since = now - quiet_period(topic);
  retired.prune(has_legacy_member(topic) ? most : config.tombstones_kept, quiet_since,
                Incarnation{peer_.self.wall_us(now)});
  retired.prune(most, quiet_since, Incarnation{~std::uint64_t{0}});
}

void StreamRetirer::prune_replica(Time now, TopicState& topic, Journal& disk) {
  const StreamSet& streams = topic.streams;
  const auto is_unused = [&](StreamTag tag, const StreamKey& key) {
    return !streams.find(tag) && !topic.replication->catch_up->wants(tag) &&
           !publisher_is_present(topic.members(), peer_.links, key);
  };
  Holder& holder = *topic.replication->holder;
  // A stream that is still being fetched has no stored events either.
  if (topic.history_server && topic.history_server->transfer) return;
  if (holder.kept().size() > peer_.config.streams.tombstones_kept)
    holder.forget_expired([&](const KeptStream& kept) {
      if (streams.retired().find(kept.tag) || !is_unused(kept.tag, kept.key)) return false;
      if (topic.on_disk()) disk.forget_stream(holder.log(), topic.id, kept.key);
      return true;
    });

  OrderVoter* voter = topic.voter();
  if (!voter || !voter->log().crowded() || has_legacy_voter(topic)) return;
  const Incarnation horizon_max{peer_.self.wall_us(now)};
  voter->retire_streams([&](const StreamKey& key) {
    const StreamTag tag = peer_.stream_tag(topic.id, key);
    const KeptStream* kept = holder.kept().find(tag);
    return key.incarnation <= horizon_max && (!kept || kept->expired()) && is_unused(tag, key);
  });
}

void StreamRetirer::on(Time now, const LinkInfo& from, TopicState& topic, const wire::Retired& message) {
  if (!well_formed_have(message.streams)) return peer_.reject_malformed(from);
  StreamSet& streams = topic.streams;
  const bool start_positions = topic.multicast.awaits_start(from.id);
  FinishedCheck finished{peer_, topic};
  HaveReader reader{message.streams};
  for (HaveEntry entry; reader.next(entry);) {
    if (entry.tag == topic.multicast.own_tag()) continue;
    const auto index = streams.find(entry.tag);
    if (start_positions && index) {
      streams.start_at(now, entry.tag, entry.upto);
      topic.delivery.start_at(*index, entry.upto, peer_.fx);
    } else if (start_positions && streams.retired().size() < peer_.config.streams.tombstones_max) {
      streams.add_tombstone({entry.tag, entry.upto, {}, now});
    } else if (index && streams[*index].frontier() == entry.upto && has_expired(topic, *index) &&
               finished(*index)) {
      retire(now, topic, *index);
    }
  }
  schedule(now, topic);
}

}  // namespace boato
