// SPDX-License-Identifier: Apache-2.0
#include "overlay/queue/message_table.hpp"

namespace boato::queue {
namespace {

constexpr std::uint64_t run_age_max_us = 1'000'000;

}  // namespace

void Location::write(Writer& out) const {
  out.stream(stream);
  out.numbers(seq.raw(), position, offset);
}

Location Location::read(Reader& in) { return {in.stream(), Seq{in.number()}, in.number(), in.number()}; }

void MessageTable::insert(std::uint64_t last, const Run& run) {
  ++run.stream->second;
  runs_.emplace_hint(runs_.end(), last, run);
}

void MessageTable::insert_moved(std::uint64_t number, const Stored& message) {
  moved_.emplace(number, message);
  moved_numbers_.emplace(message.at.position, number);
  ++size_;
  bytes_ += message.bytes;
}

void MessageTable::add(const Stored& message) {
  const Location& at = message.at;
  ++size_;
  bytes_ += message.bytes;
  if (!runs_.empty()) {
    const auto last = std::prev(runs_.end());
    const Run& run = last->second;
    if (last->first + 1 == at.position && run.seq + run.count == at.seq.raw() && run.key == message.key &&
        message.time_us - run.time_us < run_age_max_us && run.stream->first == at.stream) {
      auto node = runs_.extract(last);
      node.key() = at.position;
      ++node.mapped().count;
      node.mapped().bytes += message.bytes;
      runs_.insert(runs_.end(), std::move(node));
      return;
    }
  }
  insert(at.position, {streams_.try_emplace(at.stream, 0).first, 1, at.seq.raw(), at.offset, message.bytes,
                       message.time_us, message.key});
}

void MessageTable::erase(std::uint64_t number) {
  --size_;
  if (const auto moved = moved_.find(number); moved != moved_.end()) {
    bytes_ -= moved->second.bytes;
    moved_numbers_.erase(moved->second.at.position);
    moved_.erase(moved);
    return;
  }
  const auto at = runs_.lower_bound(number);
  BOATO_CHECK(at != runs_.end() && first_of(*at) <= number);
  Run& run = at->second;
  const std::uint64_t before = number - first_of(*at), each = run.bytes / run.count;
  if (before > 0) {
    Run front = run;
    front.count = before;
    front.bytes = before * each;
    insert(number - 1, front);
  }
  bytes_ -= each;
  run.count -= before + 1;
  run.seq += before + 1;
  run.offset += (before + 1) * each;
  run.bytes -= (before + 1) * each;
  if (run.count > 0) return;
  bytes_ -= run.bytes;  // the remainder of the division
  if (--run.stream->second == 0) streams_.erase(run.stream);
  runs_.erase(at);
}

void MessageTable::move(std::uint64_t number, const Location& to, std::uint64_t bytes) {
  std::optional<Stored> message = find(number);
  if (!message) return;
  erase(number);
  message->at = to;
  message->bytes = bytes;
  insert_moved(number, *message);
}

std::optional<Stored> MessageTable::find(std::uint64_t number) const {
  const auto at = runs_.lower_bound(number);
  if (at == runs_.end() || first_of(*at) > number) {
    const auto moved = moved_.find(number);
    if (moved == moved_.end()) return std::nullopt;
    return moved->second;
  }
  const Run& run = at->second;
  const std::uint64_t before = number - first_of(*at), each = run.bytes / run.count;
  return Stored{{run.stream->first, Seq{run.seq + before}, number, run.offset + before * each},
                each,
                run.time_us,
                run.key};
}

std::optional<std::uint64_t> MessageTable::next(std::uint64_t from) const {
  std::optional<std::uint64_t> lowest;
  if (const auto at = runs_.lower_bound(from); at != runs_.end()) lowest = std::max(from, first_of(*at));
  if (const auto at = moved_.lower_bound(from); at != moved_.end())
    lowest = std::min(at->first, lowest.value_or(at->first));
  return lowest;
}

std::optional<std::uint64_t> MessageTable::next_in_log(std::uint64_t from) const {
  std::optional<std::uint64_t> lowest;
  if (const auto at = runs_.lower_bound(from); at != runs_.end()) lowest = std::max(from, first_of(*at));
  const auto moved = moved_numbers_.lower_bound(from);
  if (moved != moved_numbers_.end() && (!lowest || moved->first < *lowest)) return moved->second;
  return lowest;
}

void MessageTable::write(Writer& out) const {
  std::map<StreamKey, std::size_t> index;
  out.number(streams_.size());
  for (const auto& [stream, runs] : streams_) {
    out.stream(stream);
    index.emplace_hint(index.end(), stream, index.size());
  }
  out.number(runs_.size());
  std::uint64_t before = 0;
  for (const auto& [last, run] : runs_) {
    out.numbers(last - before, run.count, index.at(run.stream->first), run.seq, run.offset, run.bytes,
                run.time_us, run.key);
    before = last;
  }
  out.number(moved_.size());
  for (const auto& [number, message] : moved_) {
    out.numbers(number, message.bytes, message.time_us, message.key);
    message.at.write(out);
  }
}

void MessageTable::read(Reader& in) {
  std::vector<Streams::iterator> index;
  for (auto left = in.count(); left > 0 && in.ok(); --left)
    index.push_back(streams_.try_emplace(in.stream(), 0).first);
  std::uint64_t last = 0;
  for (auto left = in.count(); left > 0; --left) {
    const std::uint64_t step = in.at_most(UINT64_MAX / 2 - last);
    Run run;
    run.count = in.at_most(step);
    const std::uint64_t stream = in.number();
    in.numbers(run.seq, run.offset, run.bytes, run.time_us, run.key);
    in.require(run.count > 0 && stream < index.size());
    if (!in.ok()) return;
    run.stream = index[static_cast<std::size_t>(stream)];
    last += step;
    insert(last, run);
    size_ += run.count;
    bytes_ += run.bytes;
  }
  for (auto left = in.count(); left > 0; --left) {
    std::uint64_t number = 0;
    Stored message;
    in.numbers(number, message.bytes, message.time_us, message.key);
    message.at = Location::read(in);
    in.require(!find(number) && !moved_numbers_.contains(message.at.position));
    if (!in.ok()) return;
    insert_moved(number, message);
  }
}

}  // namespace boato::queue
