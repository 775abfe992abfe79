// SPDX-License-Identifier: Apache-2.0
#include "overlay/order/number_index.hpp"

#include "overlay/order/merged_runs.hpp"

#include <algorithm>

namespace boato {

void extend_blocks(std::vector<NumberBlock>& blocks, const Announcement& announcement) {
  constexpr std::size_t block_runs_max = 2048;
  if (blocks.empty()) blocks.push_back({announcement.events, {}});
  for (const NumberedRun& run : announcement.runs) {
    if (run.refused()) continue;
    if (const NumberBlock& last = blocks.back();
        !last.runs.empty() && (run.generation != last.generation() || run.number != last.end() ||
                               last.runs.size() >= block_runs_max))
      blocks.push_back({announcement.events, {}});
    blocks.back().runs.push_back(run);
    blocks.back().announcements.last = announcement.events.last;
  }
  blocks.back().announcements.last = announcement.events.last;
}

std::optional<std::uint64_t> first_retained(SeqRange announcements, Seq floor,
                                            const std::function<std::optional<Announcement>(Seq)>& lookup) {
  if (floor < announcements.first) return 0;
  if (floor >= announcements.last) return UINT64_MAX;
  const auto oldest = lookup(next(floor));
  if (!oldest || oldest->runs.empty() || !oldest->events.holds(next(floor))) return std::nullopt;
  return oldest->runs.front().number;
}

std::vector<NumberedRun> join_blocks(std::span<const StoredNumbers> blocks, std::uint64_t from) {
  std::vector<NumberedRun> retained;
  std::uint64_t expired_below = 0;
  for (const StoredNumbers& block : blocks) {
    for (NumberedRun run : read_merged_runs(block.runs).value_or(std::vector<NumberedRun>{})) {
      if (run.number < block.retained_from)
        expired_below = std::max(expired_below, std::min(run.end(), block.retained_from));
      run.skip(std::clamp(std::max(from, block.retained_from), run.number, run.end()) - run.number);
      if (run.count > 0) retained.push_back(run);
    }
  }
  std::ranges::stable_sort(retained, {}, &NumberedRun::number);
  std::vector<NumberedRun> page;
  std::uint64_t end =
      !retained.empty() && retained.front().number <= expired_below ? retained.front().number : from;
  for (NumberedRun run : retained) {
    if (run.number > end) break;
    if (run.end() <= end) continue;  // A new leader repeats runs.
    run.skip(end - run.number);
    page.push_back(run);
    end = run.end();
  }
  return page;
}

}  // namespace boato
