// SPDX-License-Identifier: Apache-2.0
#include "overlay/core/replicas/stored_announcements.hpp"

#include "overlay/core/base/topic_state.hpp"
#include "overlay/membership/topic_record.hpp"
#include "overlay/order/numbered_run.hpp"
#include "overlay/sequencer/order_voter.hpp"

#include <algorithm>
#include <set>
#include <utility>

namespace boato {
namespace {

// The sender of a sequence number has announced all lower ones. A power cut may still have lost the last few.
constexpr std::size_t checked_runs_max = 64;

}  // namespace

void read_last_announcements(TopicState& topic, Effects& fx) {
  const TopicState& channel = topic.channel();
  if (topic.voter()->committed().empty() || !channel.replica()) return;
  ReadWish wish{{}, channel.tag, channel.id, announcements_reader};
  for (const KeptStream& kept : channel.replication->holder->kept().all()) {
    const Seq last = kept.stored.frontier();
    const Seq from =
        std::max(kept.floor, Seq{last.raw() - std::min<std::uint64_t>(last.raw(), checked_runs_max)});
    if (from < last) wish.ranges.push_back({kept.key.publisher, kept.key.incarnation, from, last});
  }
  if (wish.ranges.empty()) return;
  fx.read(std::move(wish));
  topic.voter()->set_checks_announcements(true);
}

void on_last_announcements(TopicState& topic, const TopicRecord& record, const ReadAnswer& answer) {
  OrderVoter* voter = topic.voter();
  if (!voter) return;
  voter->set_checks_announcements(false);
  std::set<std::pair<std::uint64_t, std::uint64_t>> stored;  // generation and log position
  for (const EventRef& bytes : answer.batches) {
    const auto batch = wire::parse_batch(bytes.bytes(), wire::payload_bytes_limit);
    if (!batch || !record.had(batch->publisher)) continue;
    wire::EventCursor events{batch->events};
    for (wire::EventView event; events.next(event) && well_formed_runs(event.payload);) {
      RunReader reader{event.payload};
      for (NumberedRun run; reader.next(run);) stored.emplace(run.generation, run.lsn);
    }
  }
  const auto runs = voter->committed();
  const auto is_stored = [&](const OrderedRun& run) { return stored.contains({run.generation, run.lsn}); };
  if (std::ranges::all_of(runs.last(std::min(runs.size(), checked_runs_max)), is_stored))
    voter->consume(runs.size());
}

}  // namespace boato
