// SPDX-License-Identifier: Apache-2.0
#include "overlay/order/run_search.hpp"

#include "overlay/wire/batch.hpp"

#include <algorithm>

namespace boato {
namespace {

bool has_runs(const std::optional<Announcement>& batch) { return batch && !batch->runs.empty(); }

// The first batch that reaches the number, or else the last one: it shows the reader the stream's generation.
// None if the stream cannot be searched.
std::optional<Announcement> search_stream(const StreamSpan& stream, std::uint64_t number,
                                          const AnnouncementLookup& lookup) {
  const auto oldest = lookup(stream, next(stream.from));
  auto found = lookup(stream, stream.upto);
  if (!has_runs(oldest) || !has_runs(found) ||
      oldest->runs.front().generation != found->runs.back().generation)
    return std::nullopt;
  for (std::uint64_t low = stream.from.raw() + 1; low < found->events.first.raw();) {
    const Seq middle{low + (found->events.first.raw() - low) / 2};
    auto batch = lookup(stream, middle);
    if (!has_runs(batch) || !batch->events.holds(middle)) return std::nullopt;
    if (batch->runs.back().end() > number)
      found = std::move(batch);
    else
      low = batch->events.last.raw() + 1;
  }
  return found;
}

}  // namespace

std::optional<Announcement> parse_announcement(Bytes bytes, std::uint64_t place) {
  const auto batch = wire::parse_batch(bytes, wire::payload_bytes_limit);
  if (!batch) return std::nullopt;
  Announcement announcement{{batch->first, batch->last()}, {}, place};
  wire::EventCursor events{batch->events};
  for (wire::EventView event; events.next(event);) {
    if (!well_formed_runs(event.payload)) continue;
    RunReader reader{event.payload};
    for (NumberedRun run; reader.next(run);) announcement.runs.push_back(run);
  }
  return announcement;
}

ReadAnswer seek_number(const ReadWish& wish, const AnnouncementLookup& lookup) {
  ReadAnswer answer;
  for (const StreamSpan& stream : wish.ranges) {
    const auto found = search_stream(stream, wish.start.value, lookup);
    const std::uint64_t place = found ? found->place : 1;
    if (!found || found->runs.back().end() > wish.start.value)
      answer.place = answer.place == 0 ? place : std::min(answer.place, place);
    if (found)
      answer.starts.push_back(
          {stream.publisher, stream.incarnation, Seq{found->events.first.raw() - 1}, found->events.first});
  }
  std::ranges::sort(answer.starts);
  return answer;
}

}  // namespace boato
