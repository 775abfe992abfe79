// SPDX-License-Identifier: Apache-2.0
#include "overlay/multicast/tree/cast_arrivals.hpp"

#include <algorithm>

namespace boato {

void CastArrivals::add(std::uint64_t number) {
  const auto at = std::ranges::lower_bound(runs_, number - 1, {}, &wire::CastRun::last);
  if (at == runs_.end() || at->first - 1 > number) {
    runs_.insert(at, {number, number});
    return;
  }
  *at = {std::min(at->first, number), std::max(at->last, number)};
  if (const auto behind = at + 1; behind != runs_.end() && behind->first - 1 == at->last) {
    at->last = behind->last;
    runs_.erase(behind);
  }
}

void CastArrivals::acknowledge(LinkId link, std::uint64_t declined, Effects& fx) {
  if (interleaves_) {
    wire::TakenRuns taken{{}, declined};
    for (const wire::CastRun& run : runs_) taken.runs.push_back(run);
    fx.send(link, Flow::control, taken);
  } else {
    wire::Taken taken{acknowledged_, {}};
    for (const wire::CastRun& run : runs_) {
      if (run.first - 1 > taken.upto) taken.missing.push_back({taken.upto + 1, run.first - 1});
      taken.upto = run.last;
    }
    if (declined > taken.upto) taken.missing.push_back({taken.upto + 1, declined});
    acknowledged_ = taken.upto = std::max(taken.upto, declined);
    fx.send(link, Flow::control, taken);
  }
  runs_.clear();
}

}  // namespace boato
