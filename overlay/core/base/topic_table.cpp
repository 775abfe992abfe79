// SPDX-License-Identifier: Apache-2.0
#include "overlay/core/base/topic_table.hpp"

#include "overlay/core/base/topic_state.hpp"
#include "overlay/roster/mutants.hpp"
#include "overlay/roster/roster_machine.hpp"
#include "overlay/sequencer/order_voter.hpp"

#include <algorithm>
#include <functional>
#include <utility>

namespace boato {

TopicTable::TopicTable(PeerContext& peer) : peer_{peer} {}

TopicTable::~TopicTable() = default;

TopicTable::Schedule& TopicTable::schedule_of(const TopicState& topic) {
  return schedules_[topic.slot.raw()];
}

const TopicTable::Schedule& TopicTable::schedule_of(const TopicState& topic) const {
  return schedules_[topic.slot.raw()];
}

const TopicState* TopicTable::find(TopicTag tag) const {
  const auto at = std::ranges::lower_bound(tags_, tag);
  return at != tags_.end() && *at == tag ? &*topics_[static_cast<std::size_t>(at - tags_.begin())] : nullptr;
}

TopicState* TopicTable::edit(TopicTag tag) {
  const TopicState* topic = find(tag);
  return topic ? &edit(*topic) : nullptr;
}

TopicState& TopicTable::edit(const TopicState& topic) {
  const TopicState& owner = topic.application_topic();
  if (!std::exchange(schedule_of(owner).marked, true)) marked_.push_back(owner.slot);
  return *schedule_of(topic).topic;
}

TopicState& TopicTable::insert(Time now, const TopicRecord& record, TopicState* ordered) {
  peer_.unopened.erase(record.tag);
  TopicSlot slot{static_cast<std::uint32_t>(schedules_.size())};
  if (free_slots_.empty()) {
    schedules_.emplace_back();
  } else {
    slot = free_slots_.back();
    free_slots_.pop_back();
  }
  const TopicState::World world{peer_.config,         peer_.self,  peer_.links,
                                peer_.records,        peer_.slabs, peer_.cache,
                                peer_.casts,          peer_.holds, peer_.reach.isolated_until(),
                                peer_.reach.cut_off()};
  const TopicState::Opening opening{now, !peer_.membership.active().empty(), record.implicit};
  Owned<TopicState> created;
  TopicState& topic = created.emplace(world, record, slot, opening, peer_.rng.fork("topic"), ordered);
  const auto at = tags_.insert(std::ranges::lower_bound(tags_, record.tag), record.tag);
  topics_.insert(topics_.begin() + (at - tags_.begin()), std::move(created));
  if (!ordered) schedule_of(topic).edit = edited_.insert(edited_.begin(), {&topic, ++edits_});
  schedule_of(topic).topic = &topic;
  return edit(topic);
}

void TopicTable::erase(TopicState& topic) {
  peer_.cache.forget(topic.slot);
  peer_.replicas_opened.erase(topic.tag);
  if (topic.leaves)
    for (const auto& [id, leaf] : topic.leaves->all)
      peer_.fx.send(leaf.link, Flow::control, wire::LeafRoster{topic.tag, wire::LeafAnswer::closed});
  ++erased_;
  if (!topic.is_channel()) edited_.erase(schedule_of(topic).edit);
  schedule_of(topic) = {};
  free_slots_.push_back(topic.slot);
  const auto at = std::ranges::find(topics_, &topic, [](auto& t) { return &*t; });
  tags_.erase(tags_.begin() + (at - topics_.begin()));
  topics_.erase(at);
}

// A topic that is marked now gets its number afterwards, so the next call returns it too.
std::vector<const TopicState*> TopicTable::edited_since(std::uint64_t& seen) const {
  std::vector<const TopicState*> topics;
  for (const TopicSlot slot : marked_)
    if (const Schedule& schedule = schedules_[slot.raw()]; schedule.marked && schedule.edit->number <= seen)
      topics.push_back(schedule.topic);
  for (auto at = edited_.begin(); at != edited_.end() && at->number > seen; ++at) topics.push_back(at->topic);
  seen = edits_;
  return topics;
}

bool TopicTable::ready(TopicTag tag) const {
  const TopicState* topic = find(tag);
  if (!topic) return false;
  if (topic->role.outside()) return topic->multicast.caster().entry().has_value();
  if (topic->ordering && topic->ordering->position_deadline() != never && topic->uses.delivers())
    return false;
  return topic->role.joined() && topic->roster().ready() &&
         (!topic->wants_events() || topic->multicast.started()) &&
         (!topic->ordering || topic->channel().multicast.started());
}

void TopicTable::reschedule_marked(Time now) {
  for (const TopicSlot slot : marked_) {
    Schedule& schedule = schedules_[slot.raw()];
    if (!std::exchange(schedule.marked, false)) continue;  // the topic was erased
    schedule.edit->number = ++edits_;
    edited_.splice(edited_.begin(), edited_, schedule.edit);
    update(now, schedule);
    if (schedule.topic->ordering) update(now, schedule_of(schedule.topic->channel()));
  }
  marked_.clear();
}

void TopicTable::update(Time now, Schedule& schedule) {
  const TopicState& topic = *schedule.topic;
  if (const std::uint64_t activity = topic.activity();
      topic.role.joined() && std::exchange(schedule.notified_activity, activity) != activity &&
      !BOATO_MUTANT(mutant::change_triggers_no_comparison))
    peer_.reconciler.on_change(now);
  const Time at = topic.next_deadline();
  if (at >= schedule.timer) return;
  schedule.timer = at;
  timers_.push_back({at, topic.tag});
  std::ranges::push_heap(timers_, std::greater{});
}

TopicState* TopicTable::pop_due(Time now) {
  reschedule(now);
  while (!timers_.empty() && timers_.front().at <= now) {
    const Timer timer = timers_.front();
    std::ranges::pop_heap(timers_, std::greater{});
    timers_.pop_back();
    const TopicState* topic = find(timer.topic);
    if (!topic || schedule_of(*topic).timer != timer.at) continue;
    schedule_of(*topic).timer = never;
    return &edit(*topic);
  }
  return nullptr;
}

void TopicTable::schedule_sequencer(const TopicState& topic) {
  if (topic.voter() && schedule_of(topic).topic->ordering->queue_voter())
    due_sequencers_.push_back(topic.tag);
}

OrderVoter* TopicTable::edit_voter(const TopicState& topic) {
  schedule_sequencer(topic);
  return schedule_of(topic).topic->voter();
}

bool TopicTable::changed_since_round(const TopicState& topic) const {
  return topic.activity() != schedule_of(topic).round_activity;
}

void TopicTable::note_round(const TopicState& topic) { schedule_of(topic).round_activity = topic.activity(); }

void TopicTable::check_invariants() const {
  BOATO_CHECK(marked_.empty());
  std::vector<bool> in_heap(schedules_.size());
  for (const Timer& timer : timers_)
    if (const TopicState* topic = find(timer.topic); topic && schedule_of(*topic).timer == timer.at)
      in_heap[topic->slot.raw()] = true;
  for (const auto& topic : topics_) {
    topic->check_invariants();
    const Schedule& schedule = schedule_of(*topic);
    BOATO_CHECK(schedule.topic == &*topic && !schedule.marked);
    BOATO_CHECK(schedule.timer <= topic->next_deadline());
    BOATO_CHECK(schedule.timer == never || in_heap[topic->slot.raw()]);
    BOATO_CHECK(!topic->role.joined() || schedule.notified_activity == topic->activity());
  }
}

}  // namespace boato
