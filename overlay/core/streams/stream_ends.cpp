// SPDX-License-Identifier: Apache-2.0
#include "overlay/core/streams/stream_ends.hpp"

#include <algorithm>
#include <chrono>
#include <limits>

namespace boato {
namespace {

constexpr std::size_t ended_buckets = 65536;  // x 8 B

}  // namespace

void StreamEnds::note(Time now, TopicTag topic, Seq last) {
  if (last == Seq{}) return;
  End& end = closed_[topic];
  end = {std::max(end.last, last), now};
}

wire::Resumption StreamEnds::take(Time now, TopicTag topic, bool implicit) {
  if (const auto end = closed_.extract(topic)) {
    const auto idle = std::chrono::duration_cast<std::chrono::milliseconds>(now - end.mapped().at);
    return {end.mapped().last.raw(), static_cast<std::uint64_t>(idle.count())};
  }
  if (ended_.empty() || !implicit) return {};
  return {ended_[topic.raw() % ended_buckets].raw(), std::numeric_limits<std::uint64_t>::max()};
}

// A removed record counts as present, because a late declaration can revive an implicit topic.
void StreamEnds::fold_ended(const Directory& directory) {
  std::erase_if(closed_, [&](const auto& entry) {
    if (directory.knows(entry.first)) return false;
    ended_.resize(ended_buckets);
    Seq& highest = ended_[entry.first.raw() % ended_buckets];
    highest = std::max(highest, entry.second.last);
    return true;
  });
}

}  // namespace boato
