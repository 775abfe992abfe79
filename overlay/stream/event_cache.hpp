// SPDX-License-Identifier: Apache-2.0
// The batches a peer has lately had, of all its topics: what pulls are answered from, and where held-back
// events wait when their queue is full. Oldest out first, by age and by bytes. Arrival order is one ring,
// and each stream has a ring of its own by rising number; both are reused, so a warm cache allocates nothing.
// A topic with a retention keeps its batches so much longer, for members that are away, while there is room.
// Knows no order, links or signatures: it keeps what its owner says of them.
// Limits: what counts is the batches' bytes; each costs 80 B besides, and so does each that came after the
// oldest one and is gone.
#pragma once

#include "overlay/base/block_ring.hpp"
#include "overlay/base/ring.hpp"
#include "overlay/base/slab.hpp"
#include "overlay/base/slab_rest.hpp"
#include "overlay/effects/effects.hpp"
#include "overlay/stream/arrival_spans.hpp"
#include "overlay/stream/config.hpp"
#include "overlay/stream/stream_key.hpp"
#include "overlay/wire/batch.hpp"

#include <cstddef>
#include <cstdint>
#include <optional>
#include <vector>

namespace boato {

// A cached batch, never reused: a stale one finds nothing.
using CacheId = Strong<struct CacheIdTag, std::uint64_t>;

enum class Trust : std::uint8_t {
  attested,  // came over the link of its own publisher: proven to us, not to those we would pass it on to
  verified,  // its signature was checked, or needs no check (MulticastContext::trusts)
};

struct CachedBatch {
  CacheId id;
  Seq first, last;
  TopicSlot topic;
  StreamIndex stream;
  Time at{};
  EventRef bytes;  // empty: gone
  Trust trust{};
  std::uint8_t hops = 0;  // links it had crossed; 0: our own, or repaired
  LinkId from;            // that brought it first; zero: our own
};
static_assert(sizeof(CachedBatch) <= 80);

class EventCache {
 public:
  using Config = EventCacheConfig;
  explicit EventCache(const Config& config) : config_{config} {}
  EventCache(const EventCache&) = delete;
  EventCache& operator=(const EventCache&) = delete;

  // Batches of this topic outlive age_max by `retention`, until the topic is forgotten. They move close
  // together then, into `slabs`: where they arrived, a small one would hold on to all that lay beside it.
  void retain(TopicSlot topic, Duration retention, SlabPool& slabs);

  struct Put {
    TopicSlot topic;
    StreamIndex stream;
    Trust trust{};
    std::uint8_t hops = 0;
    LinkId from{};
  };
  // Keeps a batch that parses. The same numbers again: keeps the one it has, upgraded if this one is
  // verified, and answers with its id. Makes room by dropping the oldest (counted as cache_evicted).
  CacheId put(Time now, const Put& put, const wire::BatchView& batch, const EventRef& bytes, Effects& fx);

  // Null: evicted, dropped or forgotten. Pointers hold until the next call that changes the cache.
  [[nodiscard]] const CachedBatch* find(CacheId id) const;
  // The batch that holds this number.
  [[nodiscard]] const CachedBatch* find(TopicSlot topic, StreamIndex stream, Seq seq) const;

  // f(const CachedBatch&) -> bool for each batch that overlaps `range`, by rising first number, until f
  // answers false. f must not change the cache.
  template <class F>
  void each(TopicSlot topic, StreamIndex stream, SeqRange range, F&& f) const {
    const Shelf* shelf = shelf_of(topic, stream);
    if (!shelf) return;
    for (std::size_t i = first_reaching(*shelf, range.first); i < shelf->numbers.size(); ++i) {
      const CachedBatch& batch = at(shelf->numbers[i]);
      if (batch.first > range.last) return;
      if (batch.last >= range.first && !f(batch)) return;
    }
  }

  // f(const CachedBatch&) for each batch of the topic that came since then, the latest first.
  template <class F>
  void each_since(Time since, TopicSlot topic, F&& f) const {
    for (std::size_t i = entries_.size(); i-- > 0 && entries_[i].at >= since;)
      if (entries_[i].topic == topic && !entries_[i].bytes.empty()) f(entries_[i]);
  }

  // From now on, the cache remembers when the topic's batches came, also after they have left. It
  // always does so for the peer's own batches.
  void remember_arrivals(TopicSlot topic) { make_topic(topic).remembers_arrivals = true; }
  [[nodiscard]] std::span<const ArrivalSpan> earlier_arrivals(TopicSlot topic, StreamIndex stream) const {
    const Shelf* shelf = shelf_of(topic, stream);
    return shelf ? shelf->earlier.all() : std::span<const ArrivalSpan>{};
  }
  // Each batch of the topic that came at this time or later is cached, or among the earlier arrivals.
  [[nodiscard]] bool has_all_since(Time since, TopicSlot topic) const {
    return topic.raw() >= topics_.size() || topics_[topic.raw()].all_since <= since;
  }

  // The id of the batch that was put last, even if it is gone.
  [[nodiscard]] CacheId newest() const { return CacheId{first_ + entries_.size() - 1}; }
  // f(const CachedBatch&) for each batch that was put after this one, the latest first.
  template <class F>
  void each_after(CacheId id, F&& f) const {
    for (std::size_t i = entries_.size(); i-- > 0 && entries_[i].id > id;)
      if (!entries_[i].bytes.empty()) f(entries_[i]);
  }

  // After its signature was checked: it holds (no effect on one that is gone), or it does not.
  void upgrade(CacheId id);
  void drop(CacheId id);

  // Drops the oldest batches of the stream up to this number, while the cache exceeds spare_bytes. The newest
  // one stays, because start positions are judged by its time.
  void drop_needless(TopicSlot topic, StreamIndex stream, Seq upto);

  void forget(TopicSlot topic);
  void forget(TopicSlot topic, StreamIndex stream);

  void on_deadline(Time now, Effects& fx);
  [[nodiscard]] Time next_deadline() const;

  [[nodiscard]] std::size_t bytes() const { return bytes_; }
  [[nodiscard]] std::size_t batches() const { return live_; }
  [[nodiscard]] std::uint64_t evicted() const { return evicted_; }  // ever, by age or for room

  void check_invariants() const;

 private:
  struct Shelf {                  // of one stream
    Ring<std::uint64_t> numbers;  // of its entries, by rising first event
    bool crooked = false;         // its batches overlap, so finding looks further back
    ArrivalSpans earlier;
  };
  struct Topic {
    std::vector<Shelf> shelves;  // by stream index
    Duration retention{0};
    std::optional<SlabRest> retained;  // with a retention
    Time all_since = Time::min();
    bool remembers_arrivals = false;
  };
  [[nodiscard]] const CachedBatch& at(std::uint64_t number) const {
    return entries_[static_cast<std::size_t>(number - first_)];
  }
  [[nodiscard]] CachedBatch& at(std::uint64_t number) {
    return entries_[static_cast<std::size_t>(number - first_)];
  }
  Topic& make_topic(TopicSlot topic);
  Shelf& make_shelf(TopicSlot topic, StreamIndex stream);
  void trim();
  [[nodiscard]] const Shelf* shelf_of(TopicSlot topic, StreamIndex stream) const;
  [[nodiscard]] std::size_t first_reaching(const Shelf& shelf, Seq seq) const;
  [[nodiscard]] std::size_t place_of(const Shelf& shelf, std::uint64_t number) const;
  void remove(std::uint64_t number);
  void release(CachedBatch& batch);
  void evict(std::uint64_t number);
  void age(Time now);
  void expire_retained(Time now);
  [[nodiscard]] Time retained_until(const CachedBatch& batch) const;

  Config config_;
  BlockRing<CachedBatch> entries_;  // by arrival; one without bytes is gone
  std::uint64_t first_ = 1;         // number of entries_.front()
  std::uint64_t young_ = 1;         // number of the first entry within age_max: those before it are retained
  Time ages_at_ = never;            // it does
  Time expires_at_ = never;         // the first retained ones
  std::vector<Topic> topics_;       // by topic slot
  std::size_t bytes_ = 0;
  std::size_t live_ = 0;
  std::uint64_t evicted_ = 0;
};

}  // namespace boato
