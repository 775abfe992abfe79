// SPDX-License-Identifier: Apache-2.0
#include "overlay/past/read_positions.hpp"

namespace boato {

void ReadPositions::begin(Time now, const StreamSet& streams) {
  if (reader_.is_bounded) {
    for (auto& [key, position] : positions_) learn(now, position, position.history_end);
    return;
  }
  streams.each([&](StreamIndex, const Stream& stream) {
    if (stream.highest() > Seq{})
      unlisted_[stream.tag()] = {stream.highest(),
                                 stream.named() ? std::optional{stream.key()} : std::nullopt};
  });
  for (auto& [key, position] : positions_) take_unlisted(now, position);
  reader_.wake(now);
}

void ReadPositions::take_unlisted(Time now, ReadPosition& position) {
  const auto stream = unlisted_.extract(position.tag);
  if (!stream) return;
  extend_history(position, stream.mapped().upto);
  learn(now, position, stream.mapped().upto);
}

void ReadPositions::add_unlisted(Time now) {
  for (auto at = unlisted_.begin(); at != unlisted_.end();)
    if (const std::optional<StreamKey> key = (at++)->second.key) add(now, *key);  // This erases the entry.
}

// The publisher of such a stream may still send it to the replicas.
std::size_t ReadPositions::forget_unlisted(Time now) {
  if (!wants_unlisted()) return 0;
  constexpr std::size_t judged_max = 256;
  std::size_t judged = 0;
  return std::erase_if(unlisted_, [&](const auto& stream) {
    const Seq last = stream.second.upto;
    return ++judged <= judged_max && reader_.lost_upto(now, stream.first, {last, last}) >= last;
  });
}

ReadPosition* ReadPositions::find(const StreamKey& key) {
  const auto at = positions_.find(key);
  return at == positions_.end() ? nullptr : &at->second;
}

ReadPosition* ReadPositions::find(StreamTag tag) {
  const auto at = by_tag_.find(tag);
  return at == by_tag_.end() ? nullptr : at->second;
}

ReadPosition* ReadPositions::add(Time now, const StreamKey& key, Seq start) {
  if (positions_.size() >= reader_.config.streams_max) return nullptr;
  ReadPosition fresh;
  fresh.key = key;
  fresh.tag = reader_.tag_of(key);
  // What the topic had when the reader began is older than `now`, even if no replica has it yet.
  if (reader_.starts_now() && is_unlisted(fresh.tag)) start = std::max(start, unlisted_.at(fresh.tag).upto);
  fresh.start = fresh.done = fresh.wanted = fresh.known = start;
  ReadPosition& position = positions_.emplace(key, fresh).first->second;
  by_tag_.emplace(position.tag, &position);
  take_unlisted(now, position);
  return &position;
}

std::vector<ReadPosition*> ReadPositions::next_holes(Time now) const {
  std::vector<ReadPosition*> found;
  std::size_t due = 0;
  for (const auto& [key, position] : with_hole_) {
    found.push_back(position);
    if (position->request_at <= now && !position->awaited && ++due > 4 * reader_.config.spans_max) break;
  }
  return found;
}

Seq ReadPositions::hole_end(const ReadPosition& position) const {
  return clamp(position, position.after_hole > Seq{} ? Seq{position.after_hole.raw() - 1} : position.wanted);
}

void ReadPositions::extend_history(ReadPosition& position, Seq upto) {
  if (reader_.is_live || upto <= position.history_end) return;
  if (!position.is_behind() && position.done < upto) ++behind_;
  position.history_end = upto;
}

void ReadPositions::end_history(ReadPosition& position) {
  position.history_end = position.done;
  --behind_;
}

void ReadPositions::learn(Time now, ReadPosition& position, Seq upto) {
  position.known = std::max(position.known, upto);
  if (!defers_requests_)
    request(now, position, position.known, reader_.is_live ? reader_.config.hole_wait : Duration{0});
}

void ReadPositions::request(Time now, ReadPosition& position, Seq upto, Duration delay) {
  const bool had_hole = position.has_hole();
  position.known = std::max(position.known, upto);
  position.wanted = std::max(position.wanted, clamp(position, upto));
  if (had_hole || !position.has_hole()) return;
  with_hole_.emplace(position.key, &position);
  position.missing_since = now;
  position.request_at = now + delay;
  reader_.wake(position.request_at);
}

void ReadPositions::advance(Time now, ReadPosition& position, Seq upto) {
  BOATO_CHECK(upto > position.done);
  if (position.is_behind() && position.history_end <= upto) --behind_;
  const bool had_hole = position.has_hole();
  position.done = upto;
  position.wanted = std::max(position.wanted, upto);
  position.known = std::max(position.known, upto);
  position.absent_at.reset();
  position.was_withheld = position.was_passed_over = false;
  if (position.after_hole <= next(upto)) position.after_hole = Seq{};
  if (position.has_hole()) {
    position.missing_since = position.request_at = now;
    reader_.wake(now + ReaderState::next_turn);
  } else if (had_hole) {
    with_hole_.erase(position.key);
    position.missing_since = position.request_at = never;
  }
}

void ReadPositions::retry_lost(Time now) {
  for (auto& [key, position] : positions_) {
    if (position.first_lost == Seq{}) continue;
    const bool was_behind = position.is_behind();
    position.retried = position.done;
    position.done = Seq{std::exchange(position.first_lost, {}).raw() - 1};
    position.after_hole = {};
    position.was_passed_over = false;
    if (!was_behind && position.is_behind()) ++behind_;
    with_hole_.emplace(position.key, &position);
    position.missing_since = position.request_at = now;
    reader_.wake(now);
  }
}

void ReadPositions::resume_requests(Time now) {
  defers_requests_ = false;
  for (auto& [key, position] : positions_) request(now, position, position.known);
}

void ReadPositions::restart_waits(Time now) {
  for (const auto& [key, position] : with_hole_) position->missing_since = position->request_at = now;
}

void ReadPositions::check_invariants() const {
  std::size_t behind = 0, holes = 0;
  for (const auto& [key, position] : positions_) {
    BOATO_CHECK(position.start <= position.done && position.done <= position.wanted);
    BOATO_CHECK(position.wanted <= position.known);
    BOATO_CHECK(position.after_hole == Seq{} || position.after_hole > next(position.done));
    BOATO_CHECK(position.has_hole() == (position.request_at != never));
    behind += position.is_behind();
    holes += position.has_hole();
  }
  BOATO_CHECK(behind == behind_ && holes == with_hole_.size());
  BOATO_CHECK(holes == 0 || !reader_.has_begun || !reader_.has_room || reader_.due != never);
}

}  // namespace boato
