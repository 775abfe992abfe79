// SPDX-License-Identifier: Apache-2.0
#include "overlay/multicast/selective/filtered_runs.hpp"

#include <iterator>
#include <utility>

namespace boato {
namespace {

constexpr std::size_t refused_runs_max = 1024;  // The lowest are kept.

}  // namespace

void FilteredRuns::add(Time now, StreamSet& streams, FilteredRun run) {
  Fresh fresh;
  streams.account(now, run.stream, run.events, fresh);
  for (const SeqRange& piece : fresh.ranges()) {
    FilteredRun part{run.stream, piece, {}};
    if (piece.first == run.events.first) part.causes = run.causes;
    accounted_.insert_or_assign(piece.first, std::move(part));
  }
  if (!reported_)
    accounted_.erase(accounted_.begin(), accounted_.upper_bound(streams[run.stream].frontier()));
  if (streams[run.stream].accounted(run.events)) return;
  const Seq first = run.events.first;
  refused_.insert_or_assign(first, std::move(run));
  if (refused_.size() > refused_runs_max) refused_.erase(std::prev(refused_.end()));
}

// A run that touches the frontier is never refused.
void FilteredRuns::retry(Time now, StreamSet& streams) {
  while (!refused_.empty() &&
         refused_.begin()->first <= next(streams[refused_.begin()->second.stream].frontier()))
    add(now, streams, std::move(refused_.extract(refused_.begin()).mapped()));
}

std::vector<SeqRange> FilteredRuns::on_filter_changed(const Stream& stream) {
  refused_.clear();
  std::vector<SeqRange> received;
  auto run = accounted_.upper_bound(stream.frontier());
  for (SeqRange rest : stream.above().ranges()) {
    for (; run != accounted_.end() && run->first <= rest.last; run = accounted_.erase(run)) {
      if (rest.first < run->first) received.push_back({rest.first, Seq{run->first.raw() - 1}});
      rest.first = next(run->second.events.last);
    }
    if (rest.first <= rest.last) received.push_back(rest);
  }
  return received;
}

void FilteredRuns::take_reached(Seq frontier, std::vector<FilteredRun>& out) {
  while (!accounted_.empty() && accounted_.begin()->first <= frontier)
    out.push_back(std::move(accounted_.extract(accounted_.begin()).mapped()));
}

}  // namespace boato
