// SPDX-License-Identifier: Apache-2.0
#include "overlay/past/payload_buffer.hpp"

#include <algorithm>

namespace boato {

bool PayloadBuffer::add(StreamTag stream, Seq first, Entry entry) {
  if (entry.last <= passed(stream)) return false;
  Entry& kept = entries_[{stream, first}];
  if (kept.last >= entry.last) return false;
  bytes_ = bytes_ - kept.batch.size() + entry.batch.size();
  kept = std::move(entry);
  return true;
}

bool PayloadBuffer::add_expired(StreamTag stream, SeqRange events) {
  events.first = std::max(events.first, next(passed(stream)));
  return events.first <= events.last && add(stream, events.first, {events.last, {}});
}

const PayloadBuffer::Entry* PayloadBuffer::find(StreamTag stream, Seq seq) const {
  auto at = entries_.upper_bound({stream, seq});
  if (at == entries_.begin()) return nullptr;
  --at;
  return at->first.first == stream && at->second.last >= seq ? &at->second : nullptr;
}

SeqRange PayloadBuffer::missing_start(const NumberedRun& run) const {
  const auto later = entries_.upper_bound({run.stream, run.first});
  const bool is_within = later != entries_.end() && later->first <= std::pair{run.stream, run.last()};
  return {run.first, is_within ? Seq{later->first.second.raw() - 1} : run.last()};
}

void PayloadBuffer::pass(StreamTag stream, Seq upto) {
  Seq& position = touch(stream).passed;
  position = std::max(position, upto);
  for (auto at = entries_.lower_bound({stream, Seq{}});
       at != entries_.end() && at->first.first == stream && at->second.last <= position;
       at = entries_.erase(at))
    bytes_ -= at->second.batch.size();
}

PayloadBuffer::Position& PayloadBuffer::touch(StreamTag stream) {
  if (const auto at = streams_.find(stream); at != streams_.end()) return at->second;
  const Position position = position_of(stream);
  if (streams_.size() >= recent_streams) older_streams_ = std::exchange(streams_, {});
  return streams_[stream] = position;
}

PayloadBuffer::Position PayloadBuffer::position_of(StreamTag stream) const {
  for (const auto* positions : {&streams_, &older_streams_})
    if (const auto at = positions->find(stream); at != positions->end()) return at->second;
  return {};
}

Seq PayloadBuffer::passed(StreamTag stream) const { return position_of(stream).passed; }

std::optional<StreamKey> PayloadBuffer::key_of(StreamTag stream) const { return position_of(stream).key; }

void PayloadBuffer::check_invariants() const {
  std::size_t sum = 0;
  for (const auto& [first, entry] : entries_) sum += entry.batch.size();
  BOATO_CHECK(sum == bytes_);
}

}  // namespace boato
