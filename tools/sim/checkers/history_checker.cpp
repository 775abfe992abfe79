// SPDX-License-Identifier: Apache-2.0
#include "tools/sim/checkers/history_checker.hpp"

#include "overlay/membership/directory.hpp"
#include "overlay/wire/contract.hpp"

#include <algorithm>

namespace boato::sim {

// If two peers created the topic, the replicas of the losing record forward their events later. A reader
// that has already read the history does not receive them.
bool HistoryChecker::must_survive(const DurabilityChecker::Acknowledged& events,
                                  const TopicRecord& record) const {
  // A recovery keeps only what its survivor holds.
  return wire::recoveries_in(record.configuration()) == 0 && !durability_.majority_wiped(events) &&
         std::ranges::all_of(events.voters, [&](const PeerId& voter) { return record.had(voter); });
}

std::optional<std::string> HistoryChecker::first_missing(
    const Events& events, const std::optional<Filter>& filter,
    const std::function<bool(Seq)>& accounted_for) const {
  for (const SeqRange& range : events.ranges)
    for (Seq seq = range.first; seq <= range.last; seq = next(seq)) {
      if (filter && !filter->takes(ghost_.x_of(events.topic.ghost_index, events.stream, seq))) continue;
      if (accounted_for(seq) || ghost_.is_aimed(events.topic.ghost_index, events.stream, seq)) continue;
      return std::to_string(seq.raw()) + " of peer " +
             std::to_string(cluster_.peers.index_of(events.stream.publisher));
    }
  return std::nullopt;
}

bool HistoryChecker::received_or_evicted(const SimReader& reader, const StreamKey& stream, Seq seq) const {
  const SimTopic& topic = cluster_.topics[reader.topic];
  return ghost_.got(reader.process.peer, topic.ghost_index, stream, seq, reader.id) ||
         cluster_.replicas.evicted(topic, stream, seq);
}

void HistoryChecker::on_reader_opened(const SimReader& reader) {
  if (reader.durable > 0) return;
  const SimTopic& topic = cluster_.topics[reader.topic];
  for (const auto& [key, events] : durability_.acknowledged()) {
    if (key.first != reader.topic) continue;
    auto& ranges = expected_[reader.index].emplace_back(key.second, events.ranges).second;
    if (!wire::is_decided(topic.contract)) continue;
    // An acknowledged event may still wait for its sequence number.
    const Seq last = last_numbered(topic, key.second);
    std::erase_if(ranges, [&](const SeqRange& range) { return range.first > last; });
    for (SeqRange& range : ranges) range.last = std::min(range.last, last);
  }
}

// The last event of the stream that some peer has got with a sequence number.
Seq HistoryChecker::last_numbered(const SimTopic& topic, const StreamKey& key) const {
  for (const Ghost::Stream& stream : ghost_.streams()) {
    if (stream.topic != topic.ghost_index || StreamKey{stream.id, stream.incarnation} != key) continue;
    for (std::size_t count = stream.events.size(); count > 0; --count)
      if (stream.events[count - 1].number > 0) return Seq{count};
  }
  return {};
}

void HistoryChecker::on_notice(const SimPeer& peer, const TopicNotice& notice) {
  if (notice.kind != TopicNotice::Kind::live) return;
  if (const SimReader* reader = cluster_.readers.find(peer.index(), notice.reader)) check_live(peer, *reader);
}

void HistoryChecker::check_live(const SimPeer& peer, const SimReader& reader) {
  const SimTopic& topic = cluster_.topics[reader.topic];
  const TopicRecord* record = cluster_.replicas.record(topic);
  // A peer with an outdated record reads from the wrong replicas. Its readers restart when it learns more.
  if (!record || !cluster_.replicas.has_current_record(peer, topic)) return;
  // A recovery may not have reached the peer whose record the survey uses.
  if (wire::recoveries_in(peer.core().directory().find(topic.tag)->configuration()) > 0) return;
  for (const auto& expected : std::exchange(expected_[reader.index], {})) {
    const StreamKey& stream = expected.first;
    if (!must_survive(durability_.acknowledged().at({topic.index, stream}), *record)) continue;
    const auto accounted_for = [&](Seq seq) {
      return received_or_evicted(reader, stream, seq) || ghost_.refused(topic.ghost_index, stream, seq);
    };
    if (const auto missing = first_missing({topic, stream, expected.second}, reader.filter, accounted_for))
      return reporter_.violation("live", peer.index(), "reports a complete history, but lacks " + *missing);
  }
}

void HistoryChecker::check_end() const {
  for (const auto& [key, acknowledged] : durability_.acknowledged()) {
    const Events events{cluster_.topics[key.first], key.second, acknowledged.ranges};
    const TopicRecord* record = cluster_.replicas.record(events.topic);
    if (!record || !must_survive(acknowledged, *record) || durability_.majority_lost(acknowledged)) continue;
    check_replays(events);
    check_durables(events);
  }
}

void HistoryChecker::check_replays(const Events& events) const {
  for (const SimReader& reader : cluster_.readers.all()) {
    if (reader.topic != events.topic.index || reader.durable > 0) continue;
    if (!cluster_.peers.serving(reader.process) || cluster_.readers.catching_up(reader)) continue;
    const auto accounted_for = [&](Seq seq) {
      return received_or_evicted(reader, events.stream, seq) ||
             ghost_.reported_beyond_retention(reader.process.peer, events.topic.ghost_index, events.stream,
                                              seq, reader.id) ||
             ghost_.refused(events.topic.ghost_index, events.stream, seq);
    };
    if (const auto missing = first_missing(events, reader.filter, accounted_for))
      reporter_.violation("replay", reader.process.peer, "read from the beginning and lacks " + *missing);
  }
}

void HistoryChecker::check_durables(const Events& events) const {
  for (std::size_t number = 1; number <= cluster_.readers.durables(); ++number) {
    const DurableSubscription& durable = cluster_.readers.durable(number);
    if (durable.topic != events.topic.index) continue;
    const auto it = durable.processed.find(events.stream);
    const auto accounted_for = [&](Seq seq) {
      return (it != durable.processed.end() && seq.raw() < it->second.size() && it->second[seq.raw()]) ||
             (cluster_.options.long_faults_end &&
              cluster_.replicas.evicted(events.topic, events.stream, seq)) ||
             ghost_.refused(events.topic.ghost_index, events.stream, seq);
    };
    if (const auto missing = first_missing(events, durable.filter, accounted_for))
      reporter_.violation("durable",
                          "the durable subscription " + std::to_string(number) + " lacks " + *missing);
  }
}

}  // namespace boato::sim
