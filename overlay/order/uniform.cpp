// SPDX-License-Identifier: Apache-2.0
#include "overlay/order/uniform.hpp"

#include "overlay/base/mutant.hpp"
#include "overlay/wire/batch.hpp"

#include <algorithm>

namespace boato {
namespace {

// A run is decided within a few round trips, and the next one says the same; members ask seldom, for there
// may be thousands of them.
constexpr Duration ask_first = std::chrono::seconds{1}, ask_last = std::chrono::seconds{30};
constexpr std::size_t ask_max = 64;      // streams of one question
constexpr std::size_t early_max = 1024;  // x 16 B

Seq before(Seq seq) { return Seq{seq.raw() - 1}; }

}  // namespace

UniformGate::~UniformGate() {
  for (const StreamIndex stream : waiting_)
    while (!ways_[stream.raw()].held.empty()) drop_front(ways_[stream.raw()]);
}

UniformGate::Way& UniformGate::meet(StreamIndex stream) {
  if (stream.raw() >= ways_.size()) ways_.resize(std::size_t{stream.raw()} + 1);
  Way& way = ways_[stream.raw()];
  if (std::exchange(way.met, true)) return way;
  way.tag = (*streams_)[stream].tag();
  const auto early = std::ranges::find(early_, way.tag, &std::pair<StreamTag, Seq>::first);
  if (early != early_.end()) {
    way.decided = early->second;
    early_.erase(early);
  }
  return way;
}

void UniformGate::drop_front(Way& way) {
  budget_->give(cost(way.held.front()));
  way.held.pop_front();
}

// Takes the stream off the list when nothing of it waits any more.
void UniformGate::settle(StreamIndex stream) {
  if (!ways_[stream.raw()].held.empty()) return;
  std::erase(waiting_, stream);
  if (waiting_.empty()) ask_at_ = never;
}

// --- payload

std::span<const SeqRange> UniformGate::on_batch(Time now, const Arrival& arrival,
                                                std::span<const SeqRange> fresh, Effects& fx) {
  const Seq decided = meet(arrival.stream).decided;
  if (BOATO_MUTANT(561) || (!fresh.empty() && fresh.back().last <= decided))
    return fresh;  // 561: never waits
  passed_.clear();
  for (const SeqRange& piece : fresh) {
    if (piece.first <= decided) passed_.push_back({piece.first, std::min(piece.last, decided)});
    if (piece.last > decided)
      hold(now, arrival.stream, arrival, {std::max(piece.first, next(decided)), piece.last}, fx);
  }
  return passed_;
}

void UniformGate::hold(Time now, StreamIndex stream, const Arrival& arrival, SeqRange range, Effects& fx) {
  Way& way = ways_[stream.raw()];
  Held item{range, *arrival.bytes, now, now, arrival.hops};
  if (!budget_->take(cost(item))) {
    fx.count(Counter::held_overflow, range.count());
    item.bytes = {};
  }
  if (way.held.empty()) waiting_.push_back(stream);
  if (ask_at_ == never) ask_at_ = now + ask_first;
  std::size_t at = way.held.size();
  while (at > 0 && way.held[at - 1].range.first > range.first) --at;
  // What is left to the shelf is one run for as long as it has no hole.
  if (item.bytes.empty() && at > 0 && way.held[at - 1].bytes.empty() &&
      next(way.held[at - 1].range.last) == range.first) {
    way.held[at - 1].range.last = range.last;
    way.held[at - 1].last_at = now;
    return;
  }
  way.held.insert(at, std::move(item));
}

Seq UniformGate::start_at(StreamIndex stream, Seq frontier) {
  const Way& way = meet(stream);
  return way.held.empty() ? frontier : std::min(frontier, before(way.held.front().range.first));
}

void UniformGate::forget(StreamIndex stream) {
  if (stream.raw() >= ways_.size()) return;
  Way& way = ways_[stream.raw()];
  const bool held = !way.held.empty();
  while (!way.held.empty()) drop_front(way);
  if (held) settle(stream);
  std::erase(ripe_, stream);
  if (way.decided > Seq{}) remember(way.tag, way.decided);  // the stream may go on
  way.met = false;
  way.decided = {};
}

// --- what is decided

void UniformGate::remember(StreamTag tag, Seq decided) {
  const auto early = std::ranges::find(early_, tag, &std::pair<StreamTag, Seq>::first);
  if (early != early_.end()) {
    early->second = std::max(early->second, decided);
    return;
  }
  if (early_.size() >= early_max) early_.erase(early_.begin());  // should it go on, the member asks
  early_.emplace_back(tag, decided);
}

void UniformGate::decide(StreamTag tag, Seq upto) {
  const auto index = streams_->find(tag);
  if (!index) return remember(tag, upto);
  Way& way = meet(*index);
  if (upto <= way.decided) return;
  way.decided = upto;
  asked_ = 0;
  if (!way.held.empty() && way.held.front().range.first <= upto &&
      std::ranges::find(ripe_, *index) == ripe_.end())
    ripe_.push_back(*index);
}

void UniformGate::follow_others() {
  early_.clear();
  ripe_.clear();
  for (Way& way : ways_) way.decided = {};
}

std::vector<UniformGate::Released>& UniformGate::release(const Shelf& shelf) {
  released_.clear();
  for (const StreamIndex stream : ripe_) {
    Way& way = ways_[stream.raw()];
    while (!way.held.empty() && way.held.front().range.first <= way.decided) {
      Held& item = way.held[0];
      const SeqRange range{item.range.first, std::min(item.range.last, way.decided)};
      if (item.bytes)
        released_.push_back({stream, range, item.bytes, item.hops});
      else
        from_shelf(stream, range, shelf);
      if (range.last < item.range.last) {
        item.range.first = next(range.last);
        break;
      }
      drop_front(way);
    }
    settle(stream);
  }
  ripe_.clear();
  return released_;
}

void UniformGate::from_shelf(StreamIndex stream, SeqRange range, const Shelf& shelf) {
  while (range.first <= range.last) {
    const CachedBatch* cached = nullptr;
    shelf.cache.each(shelf.topic, stream, range, [&](const CachedBatch& batch) {
      cached = &batch;
      return false;
    });
    Released out{stream, range, {}, 0};
    if (cached && cached->first <= range.first) {
      out = {stream, {range.first, std::min(range.last, cached->last)}, cached->bytes, cached->hops};
    } else {
      if (shelf.kept) out.bytes = shelf.kept(stream, range);
      if (out.bytes) {
        const auto batch = wire::parse_batch(out.bytes.bytes(), wire::payload_bytes_limit);
        BOATO_CHECK(batch.has_value());  // it parsed when it was kept
        out.range.last = std::min(range.last, batch->last());
      } else if (cached) {
        out.range.last = before(cached->first);
      }
    }
    range.first = next(out.range.last);
    released_.push_back(std::move(out));
  }
}

std::vector<SeqRange> UniformGate::expire(StreamIndex stream, Seq upto, Time arrived_before) {
  std::vector<SeqRange> expired;
  Way& way = meet(stream);
  // Events are published in their order, so an old one shows that the lower ones are old too.
  for (std::size_t i = 0; i < way.held.size(); ++i)
    if (way.held[i].last_at < arrived_before) upto = std::max(upto, way.held[i].range.last);
  while (!way.held.empty() && way.held.front().range.last <= upto) {
    const SeqRange range = way.held.front().range;
    if (!expired.empty() && next(expired.back().last) == range.first)
      expired.back().last = range.last;
    else
      expired.push_back(range);
    drop_front(way);
  }
  settle(stream);
  return expired;
}

// --- time

std::span<const StreamTag> UniformGate::unsure(Time now) {
  unsure_.clear();
  if (ask_at_ > now) return unsure_;
  const Duration patience = std::min(ask_last, ask_first * (1U << std::min(asked_, 5U)));
  Time oldest = never;
  for (const StreamIndex stream : waiting_) {
    const Way& way = ways_[stream.raw()];
    const Time since = way.held.front().at;
    if (since + ask_first <= now && unsure_.size() < ask_max)
      unsure_.push_back(way.tag);
    else
      oldest = std::min(oldest, since + ask_first);
  }
  if (!unsure_.empty()) ++asked_;
  ask_at_ = unsure_.empty() ? oldest : now + patience;
  return unsure_;
}

// --- looking

HeldBack UniformGate::held() const {
  HeldBack sum;
  sum.streams = waiting_.size();
  for (const StreamIndex stream : waiting_) {
    const Ring<Held>& held = ways_[stream.raw()].held;
    for (std::size_t i = 0; i < held.size(); ++i) {
      sum.events += held[i].range.count();
      sum.bytes += held[i].bytes.size();
    }
  }
  sum.for_quorum = sum.events;
  return sum;
}

void UniformGate::check_invariants() const {
  std::size_t waiting = 0, used = 0;
  for (const Way& way : ways_) {
    waiting += way.held.empty() ? 0 : 1;
    Seq last;
    for (std::size_t i = 0; i < way.held.size(); ++i) {
      BOATO_CHECK(way.held[i].range.first > last && way.held[i].range.first <= way.held[i].range.last);
      last = way.held[i].range.last;
      used += cost(way.held[i]);
    }
  }
  BOATO_CHECK(waiting == waiting_.size() && used <= budget_->used);
  BOATO_CHECK(waiting_.empty() == (ask_at_ == never));
}

}  // namespace boato
