// SPDX-License-Identifier: Apache-2.0
// The runs of one stream's numbers that were not for this member, until the stream's frontier reaches them.
#pragma once

#include "overlay/base/bytes.hpp"
#include "overlay/stream/stream_set.hpp"

#include <map>
#include <vector>

namespace boato {

struct FilteredRun {
  StreamIndex stream;
  SeqRange events;
  std::vector<std::byte> causes;  // of the first event
};

class FilteredRuns {
 public:
  FilteredRuns() = default;
  // `reported`: take_reached() returns the runs. Only ordered topics need that.
  explicit FilteredRuns(bool reported) : reported_{reported} {}

  // Accounts for the run. A stream with too many holes refuses it, and retry() then adds it later.
  void add(Time now, StreamSet& streams, FilteredRun run);
  // Call it when the frontier has moved.
  void retry(Time now, StreamSet& streams);
  void take_reached(Seq frontier, std::vector<FilteredRun>& out);
  // Forgets the runs above the frontier, which the new filter may match. Returns the received events there.
  [[nodiscard]] std::vector<SeqRange> on_filter_changed(const Stream& stream);
  [[nodiscard]] bool has_accounted() const { return reported_ && !accounted_.empty(); }

 private:
  bool reported_ = false;
  std::map<Seq, FilteredRun> accounted_, refused_;  // by first number
};

}  // namespace boato
