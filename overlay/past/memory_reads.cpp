// SPDX-License-Identifier: Apache-2.0
#include "overlay/past/memory_reads.hpp"

#include "overlay/order/run_search.hpp"
#include "overlay/wire/batch.hpp"

#include <algorithm>
#include <map>

namespace boato {
namespace {

std::size_t memory_page_bytes(const RamStore& store, const ReadWish& wish) {
  return static_cast<std::size_t>(std::min<std::uint64_t>(
      {store.read_bytes_max(), wish.page_bytes, wish.window > 0 ? wish.window : SIZE_MAX}));
}

ReadAnswer read_arrived(const RamStore& store, const ReadWish& wish) {
  ReadAnswer answer;
  answer.place = wish.place;
  std::size_t bytes = 0;
  store.each_arrived(wish.id, wish.place, [&](const StreamKey&, const RamStore::Batch& batch) {
    answer.more = bytes >= memory_page_bytes(store, wish);
    if (answer.more) return false;
    answer.batches.push_back(batch.bytes);
    answer.place = batch.place + 1;
    bytes += batch.bytes.size();
    return true;
  });
  return answer;
}

ReadAnswer read_ranges(const RamStore& store, const ReadWish& wish) {
  ReadAnswer answer;
  std::size_t bytes = 0;
  for (const StreamSpan& span : wish.ranges) {
    const StreamKey key{span.publisher, span.incarnation};
    for (const RamStore::Batch* batch = store.find(wish.id, key, next(span.from));
         batch && batch->first <= span.upto; batch = store.find(wish.id, key, next(batch->last))) {
      answer.more = bytes >= memory_page_bytes(store, wish);
      if (answer.more) return answer;
      answer.batches.push_back(batch->bytes);
      bytes += batch->bytes.size();
    }
  }
  return answer;
}

bool reaches_time(const RamStore::Batch& batch, std::uint64_t time_us) {
  wire::EventCursor events{wire::events_of(batch.bytes.bytes())};
  for (wire::EventView event; events.next(event);)
    if (event.time_us >= time_us) return true;
  return false;
}

ReadAnswer seek_time(const RamStore& store, const ReadWish& wish) {
  ReadAnswer answer;
  std::map<StreamKey, Seq> firsts;
  store.each_arrived(wish.id, 1, [&](const StreamKey& stream, const RamStore::Batch& batch) {
    if (firsts.empty() && !reaches_time(batch, wish.start.value)) return true;
    if (firsts.empty()) answer.place = batch.place;
    Seq& first = firsts.try_emplace(stream, batch.first).first->second;
    first = std::min(first, batch.first);
    return true;
  });
  for (const auto& [stream, first] : firsts)
    answer.starts.push_back({stream.publisher, stream.incarnation, Seq{first.raw() - 1}, first});
  return answer;
}

}  // namespace

ReadAnswer read_memory(const RamStore& store, const ReadWish& wish) {
  if (wish.seeks_number())
    return seek_number(wish, [&](const StreamSpan& stream, Seq seq) -> std::optional<Announcement> {
      const RamStore::Batch* batch = store.find(wish.id, {stream.publisher, stream.incarnation}, seq);
      return batch ? parse_announcement(batch->bytes.bytes(), batch->place) : std::nullopt;
    });
  if (wish.start.kind == PastKind::time) return seek_time(store, wish);
  return wish.place > 0 ? read_arrived(store, wish) : read_ranges(store, wish);
}

}  // namespace boato
