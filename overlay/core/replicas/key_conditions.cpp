// SPDX-License-Identifier: Apache-2.0
#include "overlay/core/replicas/key_conditions.hpp"

#include <boato/compaction.hpp>

#include "overlay/core/replicas/voter_releases.hpp"
#include "overlay/sequencer/order_voter.hpp"
#include "overlay/wire/attributes.hpp"
#include "overlay/wire/target.hpp"

namespace boato {
namespace {

constexpr std::uint64_t key_condition_events_max = 65536;  // This bounds the work for one condition.

// Whether all these events are cached, and pass test(flags, extras).
template <class Test>
bool all_cached_events(const PeerContext& peer, const TopicState& topic, const StreamKey& stream,
                       SeqRange range, const Test& test) {
  const auto index = topic.streams.find(stream);
  while (range.first <= range.last) {
    const CachedBatch* batch = index ? peer.cache.find(topic.slot, *index, range.first) : nullptr;
    if (!batch) return false;
    wire::EventCursor events{wire::events_of(batch->bytes.bytes())};
    Seq seq = batch->first;
    for (wire::EventView event; seq <= range.last && events.next(event); seq = next(seq))
      if (wire::EventExt ext;
          seq >= range.first && !(wire::decode_ext(event.ext, ext) && test(event.flags, ext)))
        return false;
    range.first = next(batch->last);
  }
  return true;
}

// Whether the log provably has no event with this key from the number `first` on.
bool is_key_unchanged(const PeerContext& peer, const TopicState& topic, Bytes key, std::uint64_t first) {
  const OrderLog& log = topic.voter()->log();
  const auto has_other_key = [&](std::uint32_t, const wire::EventExt& ext) {
    return !std::ranges::equal(ext.key, key);
  };
  for (std::uint64_t lsn = log.tail(); log.number_at(lsn + 1) > first; --lsn) {
    if (lsn == log.base()) return false;
    const std::uint64_t number = log.number_at(lsn);
    if (number == log.number_at(lsn + 1)) continue;
    const Entry entry = log.entry(lsn);
    const SeqRange events{Seq{entry.first.raw() + std::max(first, number) - number},
                          Seq{entry.first.raw() + entry.count - 1}};
    if (!all_cached_events(peer, topic, entry.stream, events, has_other_key)) return false;
  }
  return true;
}

// It keeps the condition if the cache lacks an event.
std::uint64_t resolve_key_condition(const PeerContext& peer, const TopicState& topic, const StreamKey& stream,
                                    const wire::Condition& condition) {
  wire::EventExt own;
  own.only_as = condition.only_as;
  const bool concerns_key =
      all_cached_events(peer, topic, stream, {condition.seq, condition.seq},
                        [&](std::uint32_t flags, const wire::EventExt& ext) {
                          if (ext.only_as != 0) own = ext;
                          return ext.only_as != 0 && (flags & wire::event_expects_key) != 0;
                        });
  const OrderLog& log = topic.voter()->log();
  const std::uint64_t number = log.number_at(log.tail() + 1);
  // An older voter would keep the resolved number when the entry becomes void.
  const bool holds = concerns_key && own.only_as < number &&
                     number - own.only_as <= key_condition_events_max &&
                     all_voters_have(peer, topic.replication->set, wire::flag_indexes) &&
                     is_key_unchanged(peer, topic, own.key, own.only_as);
  return holds ? number : own.only_as;
}

}  // namespace

void resolve_key_conditions(const PeerContext& peer, TopicState& topic) {
  if (!topic.voter() || !is_compacted(topic.contract())) return;
  topic.voter()->set_resolver([&peer, &topic](const StreamKey& stream, const wire::Condition& condition) {
    return resolve_key_condition(peer, topic, stream, condition);
  });
}

}  // namespace boato
