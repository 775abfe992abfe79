// SPDX-License-Identifier: Apache-2.0
#include "overlay/order/merged_runs.hpp"

#include <algorithm>
#include <array>
#include <tuple>

namespace boato {
namespace {

bool continues_run(const NumberedRun& earlier, const NumberedRun& run) {
  return !earlier.refused() && !run.refused() && run.generation == earlier.generation &&
         run.number == earlier.end() && run.stream == earlier.stream && run.first == next(earlier.last()) &&
         earlier.count + run.count <= run_events_max;
}

}  // namespace

std::vector<std::byte> merge_runs(std::vector<NumberedRun> runs, StreamTag exact) {
  std::ranges::stable_sort(runs, {}, [](const NumberedRun& run) {
    return std::tuple{run.generation, run.number, run.lsn};
  });
  runs.erase(std::unique(runs.begin(), runs.end()), runs.end());
  std::vector<NumberedRun> merged;
  for (const NumberedRun& run : runs) {
    if (!merged.empty() && run.stream != exact && continues_run(merged.back(), run))
      merged.back().count += run.count;
    else
      merged.push_back(run);
  }
  std::vector<std::byte> body;
  for (auto run = merged.begin(); run != merged.end();) {
    std::array<std::byte, 4096> buffer;
    RunWriter writer{buffer};
    while (run != merged.end() && writer.add(*run)) ++run;
    const Bytes record = writer.written();
    body.push_back(static_cast<std::byte>(record.size() >> 8));
    body.push_back(static_cast<std::byte>(record.size() & 0xff));
    body.insert(body.end(), record.begin(), record.end());
  }
  return body;
}

std::optional<std::vector<NumberedRun>> read_merged_runs(Bytes body) {
  std::vector<NumberedRun> runs;
  for (ByteReader in{body}; in.left() > 0;) {
    RunReader reader{in.bytes(in.be<std::uint16_t>())};
    for (NumberedRun run; reader.next(run);) runs.push_back(run);
    if (!in.ok() || !reader.ok()) return std::nullopt;
  }
  return runs;
}

}  // namespace boato
