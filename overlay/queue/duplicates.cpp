// SPDX-License-Identifier: Apache-2.0
#include "overlay/queue/duplicates.hpp"

namespace boato::queue {

const OnceKeys::First* OnceKeys::find(const OnceKey& key) const {
  const auto at = keys_.find(key);
  return at == keys_.end() ? nullptr : &at->second;
}

void OnceKeys::add(const OnceKey& key, const First& first) {
  if (keys_.emplace(key, first).second) order_.push_back(key);
}

void OnceKeys::forget_upto(std::uint64_t number) {
  for (; !order_.empty() && oldest() <= number; order_.pop_front()) keys_.erase(order_.front());
}

void OnceKeys::write(Writer& out) const {
  out.number(order_.size());
  for (const OnceKey& key : order_) {
    const First& first = keys_.at(key);
    out.numbers(key[0], key[1], first.number);
    out.id(first.id);
  }
}

void OnceKeys::read(Reader& in) {
  for (auto left = in.count(); left > 0 && in.ok(); --left) {
    const OnceKey key{in.number(), in.number()};
    add(key, {in.number(), in.id()});
  }
}

bool Origins::Seen::holds(std::uint64_t seq) const {
  const auto after = ranges.upper_bound(seq);
  return after != ranges.begin() && std::prev(after)->second >= seq;
}

// A known number with a later time than all before belongs to a topic that was removed and created again.
bool Origins::has(const Origin& origin) const {
  const auto at = origins_.find(origin.id);
  return at != origins_.end() && origin.time_us <= at->second.newest_us && at->second.holds(origin.seq);
}

void Origins::add(const Origin& origin, std::uint64_t position) {
  if (origins_.size() >= origins_max) forget_older_half();
  Seen& seen = origins_[origin.id];
  ranges_ -= seen.ranges.size();
  if (seen.holds(origin.seq)) seen.ranges.clear();
  seen.newest_us = std::max(seen.newest_us, origin.time_us);
  seen.position = position;

  std::uint64_t first = origin.first, last = origin.seq;
  for (auto after = seen.ranges.upper_bound(last + 1); after != seen.ranges.begin();) {
    const auto touching = std::prev(after);
    if (touching->second + 1 < first) break;
    first = std::min(first, touching->first);
    last = std::max(last, touching->second);
    after = seen.ranges.erase(touching);
  }
  seen.ranges.emplace(first, last);
  if (seen.ranges.size() > ranges_max) seen.ranges.erase(seen.ranges.begin());
  ranges_ += seen.ranges.size();
}

void Origins::forget_older_half() {
  std::vector<std::uint64_t> positions;
  positions.reserve(origins_.size());
  for (const auto& [id, seen] : origins_) positions.push_back(seen.position);
  const auto middle = positions.begin() + static_cast<std::ptrdiff_t>(positions.size() / 2);
  std::nth_element(positions.begin(), middle, positions.end());
  std::erase_if(origins_, [&](const auto& origin) {
    if (origin.second.position > *middle) return false;
    ranges_ -= origin.second.ranges.size();
    return true;
  });
}

void Origins::write(Writer& out) const {
  out.number(origins_.size());
  for (const auto& [id, seen] : origins_) {
    out.numbers(id, seen.newest_us, seen.position, seen.ranges.size());
    for (const auto& [first, last] : seen.ranges) out.numbers(first, last);
  }
}

void Origins::read(Reader& in) {
  for (auto left = in.count(); left > 0 && in.ok(); --left) {
    const std::uint64_t id = in.number();
    Seen seen;
    in.numbers(seen.newest_us, seen.position);
    for (auto ranges = in.at_most(ranges_max); ranges > 0; --ranges)
      seen.ranges.insert({in.number(), in.number()});
    ranges_ += seen.ranges.size();
    in.require(origins_.emplace(id, std::move(seen)).second);
  }
}

}  // namespace boato::queue
