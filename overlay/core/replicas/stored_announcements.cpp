// SPDX-License-Identifier: Apache-2.0
#include "overlay/core/replicas/stored_announcements.hpp"

#include "overlay/core/base/topic_state.hpp"
#include "overlay/membership/topic_record.hpp"
#include "overlay/sequencer/order_voter.hpp"

#include <algorithm>
#include <set>
#include <utility>

namespace boato {
namespace {

// The sender of a sequence number has announced all lower ones. A power cut may still have lost the last few.
constexpr std::size_t checked_runs_max = 64;

}  // namespace

bool read_last_announcements(const TopicState& topic, Effects& fx) {
  const TopicState& channel = topic.channel();
  if (!channel.replica()) return false;
  ReadWish wish{{}, channel.tag, channel.id, announcements_reader};
  for (const KeptStream& kept : channel.replication->holder->kept().all()) {
    const Seq last = kept.stored.highest();
    const Seq from =
        std::max(kept.floor, Seq{last.raw() - std::min<std::uint64_t>(last.raw(), checked_runs_max)});
    if (from < last) wish.ranges.push_back({kept.key.publisher, kept.key.incarnation, from, last});
  }
  if (wish.ranges.empty()) return false;
  fx.read(std::move(wish));
  return true;
}

std::vector<NumberedRun> announced_runs_in(const ReadAnswer& answer, const TopicRecord& record,
                                           EarlyRuns& early) {
  std::vector<NumberedRun> runs;
  for (const EventRef& bytes : answer.batches) {
    const auto batch = wire::parse_batch(bytes.bytes(), wire::payload_bytes_limit);
    if (!batch) continue;
    wire::EventCursor events{batch->events};
    for (wire::EventView event; events.next(event) && well_formed_runs(event.payload);) {
      RunReader reader{event.payload};
      for (NumberedRun run; reader.next(run);) {
        if (record.had(batch->publisher))
          runs.push_back(run);
        else
          early.add(batch->publisher, run);
      }
    }
  }
  return runs;
}

void skip_announced_runs(OrderVoter& voter, std::span<const NumberedRun> announced) {
  voter.set_checks_announcements(false);
  std::set<std::pair<std::uint64_t, std::uint64_t>> stored;  // generation and log position
  for (const NumberedRun& run : announced) stored.emplace(run.generation, run.lsn);
  const auto runs = voter.committed();
  const auto is_stored = [&](const OrderedRun& run) { return stored.contains({run.generation, run.lsn}); };
  if (std::ranges::all_of(runs.last(std::min(runs.size(), checked_runs_max)), is_stored))
    voter.consume(runs.size());
}

}  // namespace boato
