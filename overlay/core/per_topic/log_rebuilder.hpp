// SPDX-License-Identifier: Apache-2.0
// Rebuilds the state of the voters' log from the stored order channel. The survivor of a recovery needs that
// if it has no journal, because it would otherwise give the stored events new numbers.
#pragma once

#include "overlay/effects/past.hpp"
#include "overlay/effects/self.hpp"
#include "overlay/membership/topic_record.hpp"
#include "overlay/order/numbered_run.hpp"
#include "overlay/sequencer/order_log.hpp"
#include "overlay/stream/kept_streams.hpp"

#include <algorithm>
#include <map>
#include <optional>

namespace boato {

class LogRebuilder {
 public:
  static constexpr ReaderId reader{0xfffffffa};

  [[nodiscard]] bool done() const { return place_ == 0; }
  [[nodiscard]] ReadWish next_read(TopicTag channel, const TopicId& id) const {
    return {{}, channel, id, reader, {}, place_};
  }

  void on_read(const TopicRecord& record, const ReadAnswer& answer) {
    place_ = answer.more ? answer.place : 0;
    for (const EventRef& bytes : answer.batches) {
      const auto batch = wire::parse_batch(bytes.bytes(), wire::payload_bytes_limit);
      if (!batch || !record.had(batch->publisher)) continue;
      wire::EventCursor events{batch->events};
      for (wire::EventView event; events.next(event) && well_formed_runs(event.payload);) {
        RunReader runs{event.payload};
        for (NumberedRun run; runs.next(run);) add(run);
      }
    }
  }

  // Empty if no sequence number is stored.
  [[nodiscard]] std::optional<LogState> state(const KeptStreams& events, const Self& self) const {
    if (newest_.lsn == 0) return std::nullopt;
    LogState state{
        newest_.lsn, 0, {}, newest_.end(), {newest_.generation, 1, {{0, self.id, self.incarnation}}}, {}};
    for (const KeptStream& kept : events.all()) {
      const auto at = numbered_.find(kept.tag);
      const Seq last = std::max({kept.floor, kept.listed, at == numbered_.end() ? Seq{} : at->second});
      if (last > Seq{}) state.streams.emplace_back(kept.key, last);
    }
    std::ranges::sort(state.streams);
    state.horizon = events.list.horizon;
    return state;
  }

 private:
  void add(const NumberedRun& run) {
    numbered_[run.stream] = std::max(numbered_[run.stream], run.refused() ? run.first : run.last());
    if (std::pair{run.generation, run.lsn} > std::pair{newest_.generation, newest_.lsn}) newest_ = run;
  }

  std::uint64_t place_ = 1;
  NumberedRun newest_;
  std::map<StreamTag, Seq> numbered_;
};

}  // namespace boato
