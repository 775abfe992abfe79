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
  if (reported_)
    for (const SeqRange& piece : fresh.ranges()) {
      FilteredRun part{run.stream, piece, {}};
      if (piece.first == run.events.first) part.causes = run.causes;
      accounted_.insert_or_assign(piece.first, std::move(part));
    }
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

void FilteredRuns::on_filter_changed(const Stream& stream) {
  refused_.clear();
  for (const auto& entry : std::exchange(accounted_, {})) {
    const FilteredRun& run = entry.second;
    each_accounted(stream, run.events, [&](SeqRange part) {
      FilteredRun& kept = accounted_[part.first] = {run.stream, part, {}};
      if (part.first == run.events.first) kept.causes = run.causes;
    });
  }
}

void FilteredRuns::take_reached(Seq frontier, std::vector<FilteredRun>& out) {
  while (!accounted_.empty() && accounted_.begin()->first <= frontier)
    out.push_back(std::move(accounted_.extract(accounted_.begin()).mapped()));
}

}  // namespace boato
