// SPDX-License-Identifier: Apache-2.0
#include "overlay/core/per_topic/announced_runs.hpp"

#include <algorithm>

namespace boato {

void AnnouncedRuns::begin_generation(std::uint64_t number) {
  generation_ = number;
  resumed_at_ = 0;
  numbers_ = Stream{};
  rejections_.clear();
}

void AnnouncedRuns::resume(std::uint64_t log_generation, std::uint64_t number) {
  generation_ = log_generation;
  resumed_at_ = number;
}

void AnnouncedRuns::add(const NumberedRun& run, std::uint64_t discarded_lsn) {
  // A later leader announces again the rejections that a voter does not remember.
  constexpr std::size_t rejections_max = 4096;
  // The sender of a sequence number has announced all lower ones, or has seen them announced.
  if (resuming()) numbers_.skip(Seq{std::min(run.number - 1, resumed_at_)});
  if (run.number > resumed_at_) resumed_at_ = 0;
  Fresh unseen;
  if (!run.refused())
    numbers_.account({Seq{run.number}, Seq{run.end() - 1}}, unseen);
  else if (run.lsn > discarded_lsn && rejections_.size() < rejections_max)
    rejections_.push_back(run.lsn);
}

bool AnnouncedRuns::covers(std::uint64_t log_generation, SeqRange numbers) const {
  return log_generation < generation_ || (log_generation == generation_ && numbers_.accounted(numbers));
}

bool AnnouncedRuns::take_rejection(std::uint64_t lsn) { return std::erase(rejections_, lsn) > 0; }

void AnnouncedRuns::forget_rejections(std::uint64_t upto_lsn) {
  std::erase_if(rejections_, [&](std::uint64_t lsn) { return lsn <= upto_lsn; });
}

}  // namespace boato
