// SPDX-License-Identifier: Apache-2.0
// The announced runs that a reader has not passed yet, by sequence number.
// A later generation of the log can give numbers again, and then voids the earlier runs with those numbers.
#pragma once

#include "overlay/base/ring.hpp"
#include "overlay/effects/past.hpp"
#include "overlay/order/numbered_run.hpp"

#include <algorithm>
#include <map>

namespace boato {

class RunQueue {
 public:
  explicit RunQueue(std::uint64_t from) : from_{from}, next_{from} {}

  // The number before `from` belongs to this generation. The reader is owed all numbers of later ones.
  void continue_generation(std::uint64_t generation);
  [[nodiscard]] bool continues() const { return continues_; }

  // True: the run is valid, and begins at or before the next number. A live reader follows a later generation
  // below `from`.
  bool add(NumberedRun run, bool is_live);
  // The history ends with the highest number that is known now.
  void end_history() { history_end_ = highest_; }
  void clear();

  [[nodiscard]] const Ring<NumberedRun>& runs() const { return runs_; }
  [[nodiscard]] bool empty() const { return runs_.empty(); }
  [[nodiscard]] const NumberedRun& front() const { return runs_.front(); }
  [[nodiscard]] std::uint64_t from() const { return from_; }
  [[nodiscard]] std::uint64_t next() const { return next_; }
  // The highest number that is announced, or that the reader does not need.
  [[nodiscard]] std::uint64_t highest() const { return std::max(highest_, next_ - 1); }
  [[nodiscard]] bool knows_next() const { return !empty() && front().number <= next_; }
  [[nodiscard]] bool is_in_history() const { return next_ <= history_end_; }
  [[nodiscard]] bool is_below(const LogFloor& floor) const {
    return next_ < floor.keep_from && generations_.upper_bound(floor.generation) == generations_.end();
  }

  // The first number from next() on whose run is not known.
  [[nodiscard]] std::uint64_t first_unknown();
  // All passed and queued numbers belong to this generation.
  [[nodiscard]] bool has_only(std::uint64_t generation) const;

  // Passes so many numbers of the first run.
  void pass(std::uint64_t count);
  void skip_to_front() { next_ = front().number; }
  // The runs below the floor must have been passed.
  void skip_to(const LogFloor& floor);

  // Frees an empty queue that is larger than `kept`. Returns the bytes that remain.
  std::size_t shrink(std::size_t kept);
  void check_invariants() const;

 private:
  [[nodiscard]] bool clip(NumberedRun& run) const;
  void void_older_numbers(const NumberedRun& first, bool is_live);

  const std::uint64_t from_;
  std::uint64_t next_;
  Ring<NumberedRun> runs_;
  std::uint64_t generation_ = 0;                        // of the last passed number
  std::map<std::uint64_t, std::uint64_t> generations_;  // the lowest known number of each
  std::uint64_t highest_ = 0, history_end_ = 0;
  std::uint64_t known_below_ = 0;  // the last result of first_unknown()
  bool continues_ = false, has_changed_generation_ = false;
};

}  // namespace boato
