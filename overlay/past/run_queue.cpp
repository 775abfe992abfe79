// SPDX-License-Identifier: Apache-2.0
#include "overlay/past/run_queue.hpp"

#include <algorithm>
#include <utility>

namespace boato {

void RunQueue::continue_generation(std::uint64_t generation) {
  continues_ = true;
  generation_ = generation;
}

bool RunQueue::add(NumberedRun run, bool is_live) {
  if (const auto [start, is_new] = generations_.try_emplace(run.generation, run.number);
      is_new || run.number < start->second) {
    start->second = run.number;
    void_older_numbers(run, is_live);
  }
  if (!clip(run)) return false;
  highest_ = std::max(highest_, run.end() - 1);
  if (run.end() <= next_) return true;  // A new leader repeats runs.
  if (run.number < next_) run.skip(next_ - run.number);
  place_run(runs_, run);
  return run.number == next_;
}

// Removes the numbers that a later generation has assigned again. False: none is left.
bool RunQueue::clip(NumberedRun& run) const {
  for (auto later = generations_.upper_bound(run.generation); later != generations_.end(); ++later) {
    if (run.number >= later->second) return false;
    run.count = static_cast<std::uint32_t>(std::min(run.end(), later->second) - run.number);
  }
  return true;
}

// A generation continues the log of a survivor, which may have lacked the last numbers.
void RunQueue::void_older_numbers(const NumberedRun& first, bool is_live) {
  if (generations_.begin()->first == first.generation && (!continues_ || first.generation <= generation_))
    return;
  const Ring<NumberedRun> before = std::exchange(runs_, {});
  if (generation_ < first.generation)
    next_ = std::max(continues_ || is_live ? 1 : from_, std::min(next_, first.number));
  highest_ = next_ - 1;
  known_below_ = 0;
  for (std::size_t i = 0; i < before.size(); ++i) {
    NumberedRun run = before[i];
    if (!clip(run)) continue;
    place_run(runs_, run);
    highest_ = std::max(highest_, run.end() - 1);
  }
  history_end_ = std::min(history_end_, highest_);
}

void RunQueue::clear() {
  generations_.clear();
  runs_.clear();
  next_ = continues_ ? 1 : from_;
  generation_ = highest_ = history_end_ = known_below_ = 0;
}

std::uint64_t RunQueue::first_unknown() {
  known_below_ = std::max(known_below_, next_);
  std::size_t at = runs_.size();
  while (at > 0 && runs_[at - 1].end() > known_below_) --at;
  for (; at < runs_.size() && runs_[at].number <= known_below_; ++at) known_below_ = runs_[at].end();
  return known_below_;
}

bool RunQueue::has_only(std::uint64_t generation) const {
  return !has_changed_generation_ && (generation_ == 0 || generation_ == generation) &&
         (empty() || front().generation == generation) &&
         generations_.upper_bound(generation) == generations_.end();
}

void RunQueue::pass(std::uint64_t count) {
  NumberedRun& run = runs_[0];
  has_changed_generation_ |= generation_ != 0 && generation_ != run.generation;
  generation_ = run.generation;
  run.skip(count);
  next_ += count;
  if (run.count == 0) runs_.pop_front();
}

void RunQueue::skip_to(const LogFloor& floor) {
  next_ = floor.keep_from;
  generation_ = floor.generation;
}

std::size_t RunQueue::shrink(std::size_t kept) {
  if (empty() && runs_.capacity() * sizeof(NumberedRun) > kept) runs_ = {};
  return runs_.capacity() * sizeof(NumberedRun);
}

void RunQueue::check_invariants() const {
  std::uint64_t above = next_;
  for (std::size_t i = 0; i < runs_.size(); ++i) {
    BOATO_CHECK(runs_[i].count > 0 && runs_[i].number >= above);
    above = runs_[i].end();
  }
}

}  // namespace boato
