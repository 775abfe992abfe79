// SPDX-License-Identifier: Apache-2.0
#include "overlay/replica/ram_store.hpp"

#include <algorithm>
#include <cstdlib>
#include <cstring>
#include <new>

namespace boato {
namespace {

constexpr std::size_t pinned_batch_overhead = 192;  // its entries in the rings, and the allocation

// A received batch shares its slab with other frames. One that stays for long must not keep all of them.
EventRef exact_copy(Bytes bytes) {
  void* memory = std::malloc(sizeof(Slab) + bytes.size());  // release_slab frees it
  if (!memory) out_of_memory();
  const auto size = static_cast<std::uint32_t>(bytes.size());
  const SlabRef slab{new (memory) Slab{nullptr, 1, size}};
  std::memcpy(slab.data(), bytes.data(), size);
  return slab.slice(0, size);
}

template <class T, class Predicate>
std::size_t ring_partition_point(const Ring<T>& ring, Predicate&& is_before) {
  std::size_t low = 0;
  for (std::size_t end = ring.size(); low < end;) {
    const std::size_t middle = (low + end) / 2;
    if (is_before(ring[middle]))
      low = middle + 1;
    else
      end = middle;
  }
  return low;
}

}  // namespace

std::size_t RamStore::reaching(const Batches& batches, Seq seq) {
  return ring_partition_point(batches, [&](const Batch& batch) { return batch.last < seq; });
}

const RamStore::Batch* RamStore::batch_of(const Topic& topic, const Arrival& arrival) {
  const auto stream = topic.streams.find(arrival.stream);
  if (stream == topic.streams.end()) return nullptr;
  const Batches& batches = stream->second;
  const std::size_t at = reaching(batches, arrival.first);
  return at < batches.size() && batches[at].place == arrival.place ? &batches[at] : nullptr;
}

std::size_t RamStore::cost_of(const Topic& topic) {
  return static_cast<std::size_t>(topic.bytes +
                                  (topic.retain.pinned ? topic.batches * pinned_batch_overhead : 0));
}

std::size_t& RamStore::total_of(const Topic& topic) {
  return topic.retain.pinned ? pinned_bytes_ : evictable_bytes_;
}

std::optional<Refusal> RamStore::append(Time now, Topic& topic, const AppendBatch& op) {
  const StreamKey key{op.publisher, op.incarnation};
  const Seq last{op.first.raw() + op.count - 1};
  if (const Batch* known = find(op.topic, key, op.first); known && known->first <= last)
    return std::ranges::equal(known->bytes.bytes(), op.bytes.bytes()) ? std::nullopt
                                                                      : std::optional{Refusal::conflict};
  const std::size_t limit = 2 * config_.bytes_max + (op.frees_room ? config_.bytes_max / 4 : 0);
  if (topic.retain.pinned && pinned_bytes_ >= limit) return Refusal::disk_full;
  Batches& batches = topic.streams[key];
  batches.insert(
      reaching(batches, op.first),
      {op.first, last, topic.retain.pinned ? exact_copy(op.bytes.bytes()) : op.bytes, ++arrivals_});
  topic.arrivals.push_back({arrivals_, now, key, op.first});
  total_of(topic) -= cost_of(topic);
  topic.events += op.count;
  topic.bytes += op.bytes.size();
  ++topic.batches;
  total_of(topic) += cost_of(topic);
  return std::nullopt;
}

void RamStore::erase(Topic& topic, Batches& batches, std::size_t index) {
  total_of(topic) -= cost_of(topic);
  topic.events -= batches[index].last.raw() - batches[index].first.raw() + 1;
  topic.bytes -= batches[index].bytes.size();
  --topic.batches;
  total_of(topic) += cost_of(topic);
  batches.erase(index);
}

// As on disk, a floor stands between two batches.
void RamStore::raise_floor(Topic& topic, const RaiseFloor& op, std::vector<FloorRaised>& floors) {
  Seq floor = op.floor;
  if (const auto stream = topic.streams.find({op.publisher, op.incarnation}); stream != topic.streams.end()) {
    Batches& batches = stream->second;
    while (!batches.empty() && batches.front().last <= floor) erase(topic, batches, 0);
    if (batches.empty())
      topic.streams.erase(stream);
    else
      floor = std::min(floor, Seq{batches.front().first.raw() - 1});
  }
  floors.push_back({op.topic, op.publisher, op.incarnation, floor});
  if (topic.arrivals.size() <= 2 * topic.batches) return;
  const Ring<Arrival> arrivals = std::exchange(topic.arrivals, {});
  for (std::size_t i = 0; i < arrivals.size(); ++i)
    if (batch_of(topic, arrivals[i])) topic.arrivals.push_back(arrivals[i]);
}

Persisted RamStore::keep(const Persist& batch) {
  Persisted answer{batch.batch};
  for (std::uint32_t i = 0; i < batch.ops.size(); ++i) {
    if (const auto* declared = std::get_if<KeepTopic>(&batch.ops[i])) {
      if (topics_[declared->topic].retain.pinned != declared->retain.pinned) forget(declared->topic);
      Named& topic = *topics_.try_emplace(declared->topic).first;
      topic.second.retain = declared->retain;
      apply_limits(batch.now, topic, answer.floors);
    } else if (const auto* events = std::get_if<AppendBatch>(&batch.ops[i])) {
      const auto topic = topics_.find(events->topic);
      if (topic == topics_.end()) continue;  // it was closed in this loop iteration
      if (const auto refused = append(batch.now, topic->second, *events))
        answer.refused.push_back({i, *refused});
      apply_limits(batch.now, *topic, answer.floors);
    } else if (const auto* raise = std::get_if<RaiseFloor>(&batch.ops[i])) {
      const auto topic = topics_.find(raise->topic);
      if (topic != topics_.end() && topic->second.retain.pinned)
        raise_floor(topic->second, *raise, answer.floors);
    }
  }
  while (!due_.empty() && due_.begin()->first <= batch.now)
    apply_limits(batch.now, *topics_.find(due_.begin()->second), answer.floors);
  make_room(answer.floors);
  if (!due_.empty()) answer.due = due_.begin()->first - batch.now;
  return answer;
}

void RamStore::evict_oldest(Named& named, std::vector<FloorRaised>& floors) {
  Topic& topic = named.second;
  const Arrival oldest = topic.arrivals.front();
  topic.arrivals.pop_front();
  Batches& batches = topic.streams.at(oldest.stream);
  const std::size_t at = reaching(batches, oldest.first);
  const Seq last = batches[at].last, evicted = std::max(last, batches[at].evicted_above);
  erase(topic, batches, at);
  // Batches that arrived out of order leave out of order. The floor passes them with the last one below them.
  const bool has_lower = !batches.empty() && batches.front().first < evicted;
  if (has_lower) {
    Seq& above = batches[at == 0 ? 0 : at - 1].evicted_above;
    above = std::max(above, evicted);
  }
  if (at == 0)
    floors.push_back(
        {named.first, oldest.stream.publisher, oldest.stream.incarnation, has_lower ? last : evicted});
  if (batches.empty()) topic.streams.erase(oldest.stream);
}

void RamStore::apply_limits(Time now, Named& named, std::vector<FloorRaised>& floors) {
  Topic& topic = named.second;
  const Retention& retain = topic.retain;
  if (retain.pinned) return;
  const auto oldest_due = [&] {
    if (topic.batches == 0 || retain.age.count() == 0) return never;
    const Time at = topic.arrivals.front().at;
    return retain.age < never - at - Duration{1} ? at + retain.age + Duration{1} : never;
  };
  while (oldest_due() <= now || (retain.bytes > 0 && topic.bytes > retain.bytes) ||
         (retain.events > 0 && topic.events > retain.events))
    evict_oldest(named, floors);
  if (topic.due == oldest_due()) return;
  due_.erase({topic.due, named.first});
  topic.due = oldest_due();
  if (topic.due != never) due_.emplace(topic.due, named.first);
}

// A search visits every topic, so it frees a little more than is necessary.
void RamStore::make_room(std::vector<FloorRaised>& floors) {
  const std::size_t budget = config_.bytes_max;
  const std::size_t limit = budget - std::min(pinned_bytes_, budget - budget / 4);
  if (evictable_bytes_ <= limit) return;
  std::vector<Named*> heap;
  for (Named& topic : topics_)
    if (!topic.second.retain.pinned && topic.second.batches > 0) heap.push_back(&topic);
  const auto size_of = [](const Named* topic) { return topic->second.bytes; };
  std::ranges::make_heap(heap, {}, size_of);
  while (evictable_bytes_ > limit - limit / 64 && (heap.size() > 1 || heap.front()->second.batches > 1)) {
    std::ranges::pop_heap(heap, {}, size_of);
    evict_oldest(*heap.back(), floors);
    if (heap.back()->second.batches == 0)
      heap.pop_back();
    else
      std::ranges::push_heap(heap, {}, size_of);
  }
}

const RamStore::Batch* RamStore::find(const TopicId& id, const StreamKey& key, Seq seq) const {
  const auto topic = topics_.find(id);
  if (topic == topics_.end()) return nullptr;
  const auto stream = topic->second.streams.find(key);
  if (stream == topic->second.streams.end()) return nullptr;
  const std::size_t at = reaching(stream->second, seq);
  return at < stream->second.size() ? &stream->second[at] : nullptr;
}

void RamStore::read(const TopicId& id, const StreamKey& key, SeqRange range,
                    std::vector<EventRef>& out) const {
  std::size_t bytes = 0;
  for (const Batch* batch = find(id, key, range.first); batch && batch->first <= range.last;
       batch = find(id, key, next(batch->last))) {
    out.push_back(batch->bytes);
    bytes += batch->bytes.size();
    if (bytes >= config_.read_bytes_max || batch->last >= range.last) return;
  }
}

void RamStore::each_arrived(const TopicId& id, std::uint64_t place,
                            const std::function<bool(const StreamKey&, const Batch&)>& visit) const {
  const auto topic = topics_.find(id);
  if (topic == topics_.end()) return;
  const Ring<Arrival>& arrivals = topic->second.arrivals;
  for (std::size_t i = ring_partition_point(arrivals, [&](const Arrival& a) { return a.place < place; });
       i < arrivals.size(); ++i)
    if (const Batch* batch = batch_of(topic->second, arrivals[i]);
        batch && !visit(arrivals[i].stream, *batch))
      return;
}

void RamStore::forget(const TopicId& id) {
  const auto topic = topics_.find(id);
  if (topic == topics_.end()) return;
  total_of(topic->second) -= cost_of(topic->second);
  due_.erase({topic->second.due, id});
  topics_.erase(topic);
}

}  // namespace boato
