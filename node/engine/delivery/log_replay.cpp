// SPDX-License-Identifier: Apache-2.0
#include "node/engine/delivery/log_replay.hpp"

#include <algorithm>

namespace boato {

void LogReplay::add(const MissedEvents& events) {
  for (const MissedEvents& earlier : take_cached()) extend_cut(earlier);
  extend_cut(events);
}

void LogReplay::add_cached(const MissedEvents& events) {
  const std::vector<MissedEvents> evicted = cached_.add(events);
  if (evicted.empty()) return;
  for (const MissedEvents& oldest : evicted) extend_cut(oldest);
  for (const MissedEvents& later : take_cached()) extend_cut(later);
}

// A range also covers the events in between, which a filter has rejected. Each cut costs a reader of its own.
void LogReplay::extend_cut(const MissedEvents& events) {
  const bool numbered = events.number > 0;
  const auto takes_them = [&](const Cut& cut) {
    return numbered ? cut.numbers && cut.numbers->last.raw() < events.number : !cut.numbers;
  };
  const std::size_t being_read = reader_ == ReaderId{} ? 0 : 1;
  if (cuts_.size() <= being_read || !takes_them(cuts_.back())) cuts_.emplace_back();
  Cut& cut = cuts_.back();
  if (numbered) {
    cut.numbers = SeqRange{cut.numbers ? cut.numbers->first : Seq{events.number},
                           Seq{events.number + events.range.count() - 1}};
    return;
  }
  SeqRange& range = cut.streams.try_emplace(events.stream, events.range).first->second;
  range = {std::min(range.first, events.range.first), std::max(range.last, events.range.last)};
}

MissingEvents LogReplay::missing() const {
  MissingEvents missing{next_number(), {}, topic_.order};
  for (const auto& [stream, range] : cuts_.front().streams)
    missing.streams.push_back({stream.publisher, stream.incarnation, Seq{range.first.raw() - 1}, range.last});
  return missing;
}

std::uint64_t LogReplay::next_number() const {
  const std::optional<SeqRange>& numbers = cuts_.front().numbers;
  return numbers ? numbers->first.raw() : 0;
}

std::optional<SeqRange> LogReplay::pass(const std::optional<StreamKey>& stream, SeqRange range) {
  Cut& cut = cuts_.front();
  const auto known = stream ? cut.streams.find(*stream) : cut.streams.end();
  SeqRange* lacking = nullptr;
  if (known != cut.streams.end()) lacking = &known->second;
  if (!stream && cut.numbers) lacking = &*cut.numbers;
  if (!lacking || range.last < lacking->first) return std::nullopt;
  const SeqRange passed{lacking->first, std::min(range.last, lacking->last)};
  lacking->first = next(passed.last);
  if (lacking->first <= lacking->last) return passed;
  if (stream) cut.streams.erase(known);
  if (cut.streams.empty()) {
    cuts_.pop_front();
    reader_ = {};
  }
  return passed;
}

std::vector<MissedEvents> LogReplay::take_cuts() {
  std::vector<MissedEvents> events;
  for (const Cut& cut : std::exchange(cuts_, {})) {
    if (cut.numbers) events.push_back({topic_, name_, {}, *cut.numbers, cut.numbers->first.raw()});
    for (const auto& [stream, range] : cut.streams) events.push_back({topic_, name_, stream, range});
  }
  reader_ = {};
  return events;
}

}  // namespace boato
