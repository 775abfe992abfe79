// SPDX-License-Identifier: Apache-2.0
#include "node/engine/delivery/backlog.hpp"

#include <algorithm>

namespace boato {

Gap MissedEvents::as_gap(Gap::Reason reason) const {
  if (number > 0) return {*name, std::nullopt, number, number + range.count() - 1, reason};
  return {*name, EventId{stream.publisher, stream.incarnation.raw(), range.first.raw()}, range.first.raw(),
          range.last.raw(), reason};
}

MissedEvents Backlog::Run::part(SeqRange range) const {
  MissedEvents events = first;
  events.range = range;
  if (events.number > 0) events.number += range.first.raw() - first.range.first.raw();
  return events;
}

void Backlog::Run::append_to(std::vector<MissedEvents>& list) const {
  for (const SeqRange& range : missed.ranges()) list.push_back(part(range));
}

std::vector<MissedEvents> Backlog::add(const MissedEvents& events) {
  const auto is_of_stream = [&](const Run& run) {
    return run.first.topic.tag == events.topic.tag && run.first.stream == events.stream;
  };
  // An order that spans streams would break if the events joined an earlier run.
  const bool spans_streams = events.topic.order != Order::none && events.topic.order != Order::fifo;
  const auto candidates_end = spans_streams && !runs_.empty() ? std::next(runs_.rbegin()) : runs_.rend();
  auto run = std::find_if(runs_.rbegin(), candidates_end, is_of_stream);
  const bool has_run = run != candidates_end;
  std::vector<MissedEvents> evicted;
  if (!has_run || run->first.gap_reason != events.gap_reason ||
      run->part(events.range).number != events.number) {
    if ((spans_streams || has_run) && runs_.size() >= runs_max) {
      runs_.front().append_to(evicted);
      runs_.pop_front();
    }
    runs_.push_back({events, {}});
    run = runs_.rbegin();
  }
  if (!run->missed.add(events.range)) evicted.push_back(events);
  return evicted;
}

bool Backlog::has(TopicTag topic) const {
  return std::ranges::any_of(runs_, [&](const Run& run) { return run.first.topic.tag == topic; });
}

void Backlog::drop_front(Seq upto) {
  runs_.front().missed.drop_upto(upto);
  if (runs_.front().missed.empty()) runs_.pop_front();
}

std::vector<MissedEvents> Backlog::take(TopicTag topic) {
  std::vector<MissedEvents> taken;
  const auto belongs = [&](const Run& run) { return run.first.topic.tag == topic; };
  for (const Run& run : runs_)
    if (belongs(run)) run.append_to(taken);
  std::erase_if(runs_, belongs);
  return taken;
}

}  // namespace boato
