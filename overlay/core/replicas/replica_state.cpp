// SPDX-License-Identifier: Apache-2.0
#include "overlay/core/replicas/replica_state.hpp"

#include "overlay/core/base/topic_state.hpp"
#include "overlay/past/reading.hpp"
#include "overlay/sequencer/order_voter.hpp"

#include <array>

namespace boato {

std::string_view ReplicaState::name() const {
  return std::array{"current", "behind", "damaged", "empty"}[static_cast<std::size_t>(kind)];
}

ReplicaState replica_state(Time now, const TopicState& topic) {
  using Kind = ReplicaState::Kind;
  const Replication& r = *topic.replication;
  const CatchUp::Progress progress = r.catch_up->progress();
  ReplicaState state{Kind::current, progress.missing, progress.damaged, progress.destroyed,
                     !r.journal->failed() && !r.journal->is_full()};
  if (topic.transfers_state())
    state.missing = std::max(state.missing, topic.multicast.puller().events_coming());
  const bool is_comparing = topic.history_server && topic.history_server->transfer;
  const bool lacks_slot = topic.ordering && !(topic.voter() && topic.voter()->has_committed_slot());
  if (!r.is_whole() || is_comparing || lacks_slot || state.missing > 0 || !state.can_store ||
      r.journal->is_stalled(now))
    state.kind = Kind::behind;
  if (r.journal->is_damaged() || state.damaged > 0) state.kind = Kind::damaged;
  if (r.lost) state.kind = Kind::empty;
  if (!topic.ordering || !topic.channel().replica()) return state;

  const ReplicaState numbers = replica_state(now, topic.channel());
  state.kind = std::max(state.kind, numbers.kind);
  for (const auto count : {&ReplicaState::missing, &ReplicaState::damaged, &ReplicaState::destroyed})
    if (state.*count == 0) state.*count = numbers.*count;
  return state;
}

}  // namespace boato
