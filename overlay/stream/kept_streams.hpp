// SPDX-License-Identifier: Apache-2.0
// What a replica of one topic keeps, as numbers: per stream what the store has on disk, and what it was asked
// for and has not answered yet. By tag, since the store keeps streams that a peer has long closed in memory.
#pragma once

#include "overlay/base/ring.hpp"
#include "overlay/effects/ended.hpp"
#include "overlay/stream/arrival_spans.hpp"
#include "overlay/stream/stream.hpp"
#include "overlay/wire/condition.hpp"

#include <algorithm>
#include <cstddef>
#include <map>
#include <ranges>
#include <set>
#include <vector>

namespace boato {

// The first of the rising ranges that overlaps `range`, or null.
[[nodiscard]] inline const SeqRange* find_overlap(const std::vector<SeqRange>& ranges, SeqRange range) {
  const auto at = std::ranges::lower_bound(ranges, range.first, {}, &SeqRange::last);
  return at != ranges.end() && at->first <= range.last ? &*at : nullptr;
}

struct KeptStream {
  StreamTag tag;
  StreamKey key;
  Seq floor;                 // nothing up to here is kept any more
  Stream stored;             // on disk
  Ring<SeqRange> in_flight;  // asked of the store, not answered; in the order of asking
  Seq asked_upto;            // no number above was ever asked for: most batches are above
  bool told = true;          // its publisher has heard how far it is stored
  bool risen = false;        // and whoever numbers it has not
  Seq begins{1};             // what was before had passed when this peer began to keep the topic in memory
  std::vector<wire::Condition> conditions{};  // of events that whoever numbers them has not heard of; by seq

  std::vector<SeqRange> lost{};     // `stored` includes these events, although no peer has them.
  Seq expiring{};                   // The store was asked to raise the floor to here.
  std::vector<SeqRange> damaged{};  // `stored` includes these events too, but the store cannot read them.
  Seq destroyed_upto{};             // No other replica can supply the damaged events up to here.
  Seq listed{};                     // The list of ended streams names the stream up to here.
  Seq announced{};                  // The order channel has announced the numbers of the events up to here.
  Seq recovered{};                  // An earlier process has stored the events up to here.
  ArrivalSpans copied{};            // The events that came from other replicas without passing the cache.
  ListPosition listed_at = 0;
  bool is_loading = false;  // The store may have more of the stream than `stored` says.

  [[nodiscard]] bool is_listed() const {
    return listed > Seq{} && stored.frontier() == listed && stored.complete();
  }
  // The store alone can restore this state.
  [[nodiscard]] bool is_at_rest() const {
    return !is_loading && stored.complete() && in_flight.empty() && damaged.empty() &&
           (lost.empty() || expired());
  }
  [[nodiscard]] std::uint64_t events() const {
    return stored.frontier().raw() - std::min(floor, stored.frontier()).raw();
  }

  // Another replica may still supply a damaged event of the range.
  [[nodiscard]] bool awaits_repair(SeqRange range = {Seq{1}, Seq{UINT64_MAX}}) const {
    return range.last > destroyed_upto &&
           find_overlap(damaged, {std::max(range.first, next(destroyed_upto)), range.last});
  }
  // The end of the destroyed range that holds the event, or 0.
  [[nodiscard]] Seq destroyed_from(Seq seq) const {
    const SeqRange* range = find_overlap(damaged, {seq, seq});
    return range && seq <= destroyed_upto ? std::min(range->last, destroyed_upto) : Seq{};
  }

  // Retention has removed all of its events, and none is being written.
  [[nodiscard]] bool expired() const { return floor >= stored.highest() && in_flight.empty(); }
  [[nodiscard]] bool in_hands(SeqRange range) const {
    if (range.first > asked_upto) return false;
    // A catch-up has thousands of writes in flight, and asks about the newest.
    for (std::size_t i = in_flight.size(); i > 0; --i)
      if (in_flight[i - 1] == range) return true;
    return false;
  }
};

// What a replica knows of its list of ended streams without a read.
struct ListSummary {
  ListPosition first = 0, end = 0;
  ListPosition copied = 0;  // A replica that has lost its copy reads the whole list again.
  Incarnation horizon;      // No listed stream has a higher incarnation.
  std::uint64_t unloaded_events = 0;
};

// Listed streams are here only while they are in use. find() therefore proves no absence without knows().
class KeptStreams {
 public:
  ListSummary list;

  // False: the store must be asked first. The call requests that, and the caller tries again later.
  [[nodiscard]] bool knows(StreamTag tag, Incarnation incarnation = {}) const {
    if (list.end == 0) return true;
    if (const KeptStream* kept = find(tag)) return !kept->is_loading;
    if (incarnation > list.horizon || absent_.contains(tag)) return true;
    if (requested_.size() < requested_max) requested_.insert(tag);
    return false;
  }
  [[nodiscard]] const std::set<StreamTag>& requested() const { return requested_; }
  // Ends a request. A stream that the store has listed must have been added before.
  void on_looked_up(StreamTag tag) {
    requested_.erase(tag);
    if (absent_.size() >= 4 * requested_max) absent_.clear();
    if (KeptStream* kept = find(tag))
      kept->is_loading = false;
    else
      absent_.insert(tag);
  }
  [[nodiscard]] std::uint64_t events() const {
    std::uint64_t sum = list.unloaded_events;
    for (const auto& entry : streams_) sum += entry.second.events();
    return sum;
  }

  [[nodiscard]] KeptStream* find(StreamTag tag) {
    const auto at = streams_.find(tag);
    return at == streams_.end() ? nullptr : &at->second;
  }
  [[nodiscard]] const KeptStream* find(StreamTag tag) const {
    const auto at = streams_.find(tag);
    return at == streams_.end() ? nullptr : &at->second;
  }
  KeptStream& make(StreamTag tag, const StreamKey& key) {
    if (KeptStream* known = find(tag)) return *known;
    by_publisher_.emplace(ring_place(key.publisher), tag);
    KeptStream& kept = streams_.emplace(tag, KeptStream{tag, key, {}, Stream{tag}, {}, {}}).first->second;
    kept.is_loading = absent_.erase(tag) == 0 && list.end > 0 && key.incarnation <= list.horizon;
    if (kept.is_loading) requested_.insert(tag);
    return kept;
  }
  // Calls f(KeptStream&) for each stream of the publisher.
  template <class F>
  void each_of(const PeerId& publisher, const F& f) {
    const std::uint64_t place = ring_place(publisher);
    for (auto at = by_publisher_.lower_bound({place, StreamTag{}});
         at != by_publisher_.end() && at->first == place; ++at)
      if (KeptStream& kept = *find(at->second); kept.key.publisher == publisher) f(kept);
  }
  template <class Predicate>
  std::size_t erase_if(Predicate&& predicate) {
    return std::erase_if(streams_, [&](const auto& entry) {
      if (!predicate(entry.second)) return false;
      by_publisher_.erase({ring_place(entry.second.key.publisher), entry.first});
      return true;
    });
  }
  // Whether some of the range is on disk.
  [[nodiscard]] bool any_stored(StreamTag tag, SeqRange range) const {
    const KeptStream* kept = find(tag);
    if (!kept || range.last <= std::max(kept->floor, kept->destroyed_from(range.first))) return false;
    const SeqRange above{std::max(range.first, next(kept->floor)), range.last};
    if (above.first <= kept->stored.frontier()) return true;
    return std::ranges::any_of(kept->stored.above().ranges(), [&](const SeqRange& r) {
      return r.first <= above.last && above.first <= r.last;
    });
  }
  [[nodiscard]] auto all() { return std::views::values(streams_); }
  [[nodiscard]] auto all() const { return std::views::values(streams_); }
  [[nodiscard]] std::size_t size() const { return streams_.size(); }

  void check_invariants() const {
    for (const KeptStream& s : all()) {
      s.stored.check_invariants();
      for (std::size_t i = 0; i < s.in_flight.size(); ++i) BOATO_CHECK(s.in_flight[i].last <= s.asked_upto);
    }
  }

 private:
  static constexpr std::size_t requested_max = 2048;

  std::map<StreamTag, KeptStream> streams_;
  mutable std::set<StreamTag> requested_;
  std::set<StreamTag> absent_;                                  // The list does not name these.
  std::set<std::pair<std::uint64_t, StreamTag>> by_publisher_;  // The number is its place on the ring.
};

}  // namespace boato
