// SPDX-License-Identifier: Apache-2.0
#include "node/engine/keys/key_server.hpp"

#include <boato/compaction.hpp>

#include "overlay/membership/directory.hpp"
#include "overlay/membership/domains.hpp"

#include <algorithm>

namespace boato {
namespace {

constexpr std::size_t key_queries_max = 4096, queried_key_bytes_max = 255;
constexpr Duration key_review_every = std::chrono::milliseconds{200},
                   oversized_index_pause = std::chrono::minutes{10};
// A replica whose log or store makes no progress then answers that it cannot tell.
constexpr Duration key_query_patience = std::chrono::seconds{3};

}  // namespace

void KeyServer::on_query(Time now, const LinkedPeer& from, TopicTag topic, const wire::KeyQuery& query,
                         Bytes key) {
  const TopicRecord* record = core_.directory().find(topic);
  const bool may_ask = record && is_compacted(record->contract) && !core_.domains().has(record->name) &&
                       core_.access().allows(now, from.id, Right::subscribe, record->name) &&
                       key.size() <= queried_key_bytes_max && queries_.size() < key_queries_max;
  if (may_ask) core_.open_replica(now, topic);
  const auto end = may_ask ? core_.local_replicas().log_end(topic) : std::nullopt;
  if (end && end->configuration == query.configuration && ensure_index(now, topic, end->generation))
    queries_.push_back({from, topic, query.query, std::string{text(key)}, now, end->number});
  else
    outbox_.send(from, topic, wire::Service::keys, wire::KeyAnswer{query.query});
}

bool KeyServer::ensure_index(Time now, TopicTag topic, std::uint64_t generation) {
  if (const auto known = indexes_.find(topic); known != indexes_.end()) {
    if (known->second.generation == generation && !known->second.is_void) return true;
    drop(now, topic);
  }
  if (oversized_.contains(topic)) return false;
  const auto reader = core_.open_reader(now, topic, {PastKind::beginning, 0, {}});
  if (reader) indexes_.emplace(topic, Indexed{*reader, generation});
  return reader.has_value();
}

void KeyServer::drop(Time now, TopicTag topic) {
  core_.close_reader(now, topic, indexes_.extract(topic).mapped().reader);
}

KeyServer::Indexed* KeyServer::find(TopicTag topic, ReaderId reader) {
  const auto found = indexes_.find(topic);
  return found != indexes_.end() && found->second.reader == reader ? &found->second : nullptr;
}

bool KeyServer::on_delivery(const Delivery& delivery) {
  Indexed* indexed = find(delivery.topic, delivery.reader);
  if (const TopicRecord* record = indexed ? core_.directory().find(delivery.topic) : nullptr)
    indexed->index.on_events(*record, delivery);
  return indexed != nullptr;
}

bool KeyServer::on_gap(const GapNotice& gap) {
  Indexed* indexed = find(gap.topic, gap.reader);
  if (indexed) indexed->index.on_gap(gap);
  return indexed != nullptr;
}

bool KeyServer::on_notice(Time now, const TopicNotice& notice) {
  using Kind = TopicNotice::Kind;
  const auto found = indexes_.find(notice.topic);
  if (found == indexes_.end()) return false;
  Indexed& indexed = found->second;
  if (notice.kind == Kind::refused || notice.kind == Kind::moved || notice.kind == Kind::renumbered)
    indexed.is_void = true;
  if (notice.reader != indexed.reader) return false;
  if (notice.kind == Kind::live) indexed.live_since = now;
  return true;
}

std::size_t KeyServer::indexed_keys() const {
  std::size_t sum = 0;
  for (const auto& [topic, indexed] : indexes_) sum += indexed.index.size();
  return sum;
}

void KeyServer::review(Time now) {
  review_at_ = now + key_review_every;
  std::erase_if(oversized_, [&](const auto& entry) { return entry.second <= now; });
  for (auto at = indexes_.begin(); at != indexes_.end();) {
    const auto& [topic, indexed] = *at++;
    const auto standing = core_.local_replicas().standing(topic);
    if (indexed.is_void || !standing || !standing->member) drop(now, topic);
  }
  if (indexed_keys() <= keys_max_) return;
  const TopicTag largest = std::ranges::max_element(indexes_, {}, [](const auto& entry) {
                             return entry.second.index.size();
                           })->first;
  oversized_[largest] = now + oversized_index_pause;
  drop(now, largest);
}

void KeyServer::step(Time now) {
  if (now >= review_at_) review(now);
  if (queries_.empty()) return;
  // A replica in memory answers a read at once.
  std::vector<StoredEvents> reads = core_.local_replicas().take_values();
  do {
    std::erase_if(queries_, [&](Query& query) {
      if (!outbox_.is_up(query.from)) return true;
      Bytes event;
      const auto result = answer(now, query, reads, event);
      if (result) outbox_.send(query.from, query.topic, wire::Service::keys, *result, event);
      return result.has_value();
    });
    reads = core_.local_replicas().take_values();
  } while (!reads.empty());
}

std::optional<wire::KeyAnswer> KeyServer::answer(Time now, Query& query, std::span<const StoredEvents> reads,
                                                 Bytes& event) {
  const wire::KeyAnswer unknown{query.id};
  const auto found = indexes_.find(query.topic);
  const auto end = core_.local_replicas().log_end(query.topic);
  if (found == indexes_.end() || found->second.is_void || !end ||
      end->generation != found->second.generation ||
      now - key_query_patience > std::max(query.arrived, found->second.live_since))
    return unknown;
  const KeyIndex& index = found->second.index;
  query.barrier =
      std::min(query.barrier, end->number);  // Entries that have become void were never committed.
  if (index.position() < query.barrier) return std::nullopt;
  if (!index.is_complete()) return unknown;
  const KeyIndex::Location* location = index.find(bytes(query.key));
  if (!location) return wire::KeyAnswer{query.id, true, end->generation, index.position()};

  const StreamKey& stream = *location->stream;
  auto value =
      KeyIndex::extract(*location, core_.held(query.topic, stream, {location->seq, location->seq}).bytes());
  for (const StoredEvents& read : reads)
    if (!value && read.topic == query.topic && !read.batches.empty())
      value = KeyIndex::extract(*location, read.batches.front().bytes());
  if (!value) {
    if (std::exchange(query.reading, location->number) != location->number)
      core_.local_replicas().read(
          query.topic, {stream.publisher, stream.incarnation, Seq{location->seq.raw() - 1}, location->seq},
          LocalReplicas::value_reader);
    return std::nullopt;
  }
  event = value->event;
  return wire::KeyAnswer{query.id,
                         true,
                         end->generation,
                         index.position(),
                         value->number,
                         value->id.publisher,
                         value->id.incarnation,
                         value->id.seq};
}

}  // namespace boato
