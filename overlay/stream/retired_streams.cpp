// SPDX-License-Identifier: Apache-2.0
#include "overlay/stream/retired_streams.hpp"

#include "overlay/base/check.hpp"

#include <algorithm>
#include <tuple>

namespace boato {

void RetiredStreams::add(const Tombstone& tombstone) {
  const auto at = std::ranges::lower_bound(tombstones_, tombstone.tag, {}, &Tombstone::tag);
  BOATO_CHECK(at == tombstones_.end() || at->tag != tombstone.tag);
  tombstones_.insert(at, tombstone);
}

const Tombstone* RetiredStreams::find(StreamTag tag) const {
  const auto at = std::ranges::lower_bound(tombstones_, tag, {}, &Tombstone::tag);
  return at != tombstones_.end() && at->tag == tag ? &*at : nullptr;
}

std::optional<Tombstone> RetiredStreams::take(StreamTag tag) {
  const Tombstone* found = find(tag);
  if (!found) return std::nullopt;
  const Tombstone taken = *found;
  tombstones_.erase(tombstones_.begin() + (found - tombstones_.data()));
  return taken;
}

void RetiredStreams::mention(Time now, StreamTag tag) {
  const auto at = std::ranges::lower_bound(tombstones_, tag, {}, &Tombstone::tag);
  if (at != tombstones_.end() && at->tag == tag) at->mentioned = now;
}

void RetiredStreams::prune(std::size_t keep, Time until, Incarnation horizon_max) {
  if (tombstones_.size() <= keep) return;
  const auto rank = [](const Tombstone& t) { return std::tuple{t.mentioned, t.incarnation, t.tag}; };
  const auto may_drop = [&](const Tombstone& t) {
    return t.mentioned <= until && t.incarnation <= horizon_max;
  };
  std::vector<std::tuple<Time, Incarnation, StreamTag>> ranks;
  for (const Tombstone& t : tombstones_)
    if (may_drop(t)) ranks.push_back(rank(t));
  if (ranks.empty()) return;
  const auto last =
      ranks.begin() + static_cast<std::ptrdiff_t>(std::min(ranks.size(), tombstones_.size() - keep) - 1);
  std::ranges::nth_element(ranks, last);
  std::erase_if(tombstones_, [&](const Tombstone& t) {
    if (!may_drop(t) || rank(t) > *last) return false;
    horizon_ = std::max(horizon_, t.incarnation);
    return true;
  });
  if (tombstones_.capacity() > 4 * tombstones_.size()) tombstones_.shrink_to_fit();
}

}  // namespace boato
