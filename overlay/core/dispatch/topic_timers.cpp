// SPDX-License-Identifier: Apache-2.0
#include "overlay/core/dispatch/topic_timers.hpp"

#include "overlay/core/base/topic_state.hpp"
#include "overlay/core/ended/ended_streams.hpp"
#include "overlay/past/numbered_reader.hpp"
#include "overlay/past/reading.hpp"
#include "overlay/roster/roster_machine.hpp"
#include "overlay/sequencer/order_voter.hpp"

namespace boato {

namespace {

// The peer reads its links between two rounds. An answer that has arrived then prevents a timeout.
constexpr std::size_t timers_per_round = 512;

}  // namespace

void TopicTimers::run_due(Time now, const WaitingRepairs& repairs) {
  for (std::size_t count = 0; count < timers_per_round; ++count) {
    TopicState* topic = topics_.pop_due(now);
    if (!topic) return;
    if (topic->next_deadline() <= now) run(now, *topic, repairs.any_of(topic->tag));
  }
}

void TopicTimers::run(Time now, TopicState& topic, bool repairs_waiting) {
  Effects& fx = peer_.fx;
  fx.count(Counter::topic_deadlines);
  if (!topic.is_channel() && topic.roster().next_deadline() <= now) topic.roster().on_deadline(now, fx);
  rosters_.apply_roster_changes(now, topic);
  lost_.clear();
  if (topic.multicast.next_deadline() <= now) topic.multicast.on_deadline(now, repairs_waiting, fx, lost_);
  delivery_.report_lost(now, topic, lost_);
  // The replica log goes on looking for these events, because later ones wait for them.
  for (const Puller::Lost& lost : lost_)
    if (topic.replica() && lost.key != StreamKey{})
      topic.replication->catch_up->want(now, topic.streams[lost.stream].tag(), lost.key, lost.range.last);
  if (topic.ended_deadline() <= now) EndedStreams{now, peer_, topic}.on_deadline();
  delivery_.apply_skips(now, topic);
  retirer_.on_deadline(now, topic, replicas_.disk_journal());
  if (topic.interest.next_deadline() <= now) rosters_.announce_interest(now, topic);
  delivery_.on_deadline(now, topic);
  if (topic.ordering) run_ordering(now, topic);
  if (topic.replicas_deadline() <= now) {
    reconfigurator_.on_deadline(now, topic);
    replicas_.on_deadline(now, topic);
  }
  rosters_.apply_mesh_changes(now, topic);
  delivery_.notify_ready(now, topic.application_topic());
  run_readers(now, topic);
}

// After a restart or a partition, thousands of idle topics need an election. Held together, all of these
// would time out, and be repeated without end.
void TopicTimers::pace_retry(Time now, OrderVoter& voter) {
  if (!voter.can_postpone_retry(now)) return;
  if (const Time turn = idle_retries_.take(now); turn > now) voter.postpone_retry(turn);
}

void TopicTimers::run_ordering(Time now, TopicState& topic) {
  if (OrderVoter* voter = topic.voter()) pace_retry(now, *voter);
  if (OrderVoter* voter = topic.voter(); voter && voter->next_deadline() <= now) {
    voter->on_deadline(now, peer_.fx);
    reconfigurator_.recall_newcomers(now, topic);
    topics_.schedule_sequencer(topic);
  }
  if (topic.ordering->position_deadline() <= now) delivery_.on_position_known(now, topic);
  if (topic.ordering->scan.next_deadline() <= now) channels_.request_scan(topic);
  if (topic.ordering->poll.due <= now) poller_.on_deadline(now, topic);
}

void TopicTimers::run_readers(Time now, TopicState& topic) {
  if (!topic.readers.numbered().empty()) readers_.on_numbered_deadline(now, topic);
  if (topic.readers.plain().empty()) return;
  readers_.on_deadline(now, topic);
  if (topic.is_channel())
    readers_.pass_numbers(now, topic);
  else if (topic.readers.plain().empty())
    manager_.apply_uses(now, topic);  // the last reader may have been the topic's last use
}

}  // namespace boato
