// SPDX-License-Identifier: Apache-2.0
#include "overlay/request/last_value_store.hpp"

#include "overlay/wire/attributes.hpp"
#include "overlay/wire/target.hpp"

#include <algorithm>

namespace boato {
namespace {

constexpr std::size_t last_value_overhead = 256;  // for the map entries of one value

}  // namespace

std::map<std::string, LastValueStore::Value> LastValueStore::last_of(const wire::BatchView& batch) {
  std::map<std::string, Value> last;
  wire::EventCursor cursor{batch.events};
  wire::EventView event;
  Value* value = nullptr;
  Bytes previous_ext;
  for (std::uint32_t index = 0; cursor.next(event); ++index) {
    if ((event.flags & wire::event_for_some) != 0) continue;
    if (!value || !std::ranges::equal(event.ext, previous_ext)) {
      wire::EventExt ext;
      if (!wire::decode_ext(event.ext, ext)) continue;
      // The topics of one domain may use the same keys. No topic name has a newline.
      value = &last[std::string{ext.topic} + '\n' + std::string{text(ext.key)}];
      previous_ext = event.ext;
    }
    *value = {{batch.publisher, batch.incarnation.raw(), batch.first.raw() + index}, event.time_us, 0, index};
  }
  return last;
}

// Only the clocks of two publishers can say which of their events is newer.
bool LastValueStore::is_newer(const Key& key, const Value& value) const {
  const auto at = values_.find(key);
  if (at == values_.end()) return true;
  const Value& kept = at->second;
  if (kept.id.publisher == value.id.publisher || kept.time_us == value.time_us) return kept.id < value.id;
  return kept.time_us < value.time_us;
}

bool LastValueStore::has_news(TopicTag topic, const wire::BatchView& batch) const {
  return std::ranges::any_of(last_of(batch), [&](const auto& entry) {
    return is_newer({topic, entry.first}, entry.second);
  });
}

void LastValueStore::add(TopicTag topic, const wire::BatchView& batch, Bytes bytes) {
  const std::uint64_t id = ++last_batch_;
  std::size_t kept = 0;
  for (auto& [name, value] : last_of(batch)) {
    Key key{topic, name};
    if (!is_newer(key, value)) continue;
    value.batch = id;
    const std::uint64_t replaced = std::exchange(values_[std::move(key)], value).batch;
    if (replaced != 0) release(replaced);
    ++kept;
  }
  if (kept == 0) return;
  if (batch.is_unsigned()) with_unsigned_.insert(topic);
  batches_.emplace(id, Batch{topic, {bytes.begin(), bytes.end()}, kept});
  bytes_ += bytes.size() + kept * last_value_overhead;
  while (bytes_ > bytes_max && batches_.size() > 1) {
    evicted_.insert(batches_.begin()->second.topic);
    evict(batches_.begin()->first);
  }
}

void LastValueStore::release(std::uint64_t batch) {
  const auto at = batches_.find(batch);
  bytes_ -= last_value_overhead;
  if (--at->second.values > 0) return;
  bytes_ -= at->second.bytes.size();
  batches_.erase(at);
}

void LastValueStore::evict(std::uint64_t batch) {
  const TopicTag topic = batches_.at(batch).topic;
  for (const auto& [name, last] :
       last_of(*wire::parse_batch(batches_.at(batch).bytes, wire::payload_bytes_limit))) {
    const auto at = values_.find({topic, name});
    if (at == values_.end() || at->second.batch != batch) continue;
    values_.erase(at);
    release(batch);
  }
}

std::vector<LastValueStore::Values> LastValueStore::values(TopicTag topic) const {
  std::vector<const Value*> sorted;
  for (auto at = values_.lower_bound({topic, {}}); at != values_.end() && at->first.first == topic; ++at)
    sorted.push_back(&at->second);
  std::ranges::sort(sorted, {}, [](const Value* value) { return value->id; });
  std::vector<Values> all;
  for (const Value* value : sorted) {
    const Bytes batch = batches_.at(value->batch).bytes;
    if (all.empty() || all.back().batch.data() != batch.data()) all.push_back({batch, {}});
    all.back().events.push_back(value->index);
  }
  return all;
}

void LastValueStore::forget_if(const std::function<bool(TopicTag)>& closed) {
  std::vector<std::uint64_t> unused;
  for (const auto& [id, batch] : batches_)
    if (closed(batch.topic)) unused.push_back(id);
  for (const std::uint64_t id : unused) evict(id);
  std::erase_if(evicted_, closed);
  std::erase_if(with_unsigned_, closed);
}

void LastValueStore::evict_unsigned(TopicTag topic) {
  if (with_unsigned_.erase(topic) == 0) return;
  evicted_.insert(topic);
  std::vector<std::uint64_t> unsigned_batches;
  for (const auto& [id, batch] : batches_)
    if (batch.topic == topic && wire::is_unsigned(batch.bytes)) unsigned_batches.push_back(id);
  for (const std::uint64_t id : unsigned_batches) evict(id);
}

}  // namespace boato
