// SPDX-License-Identifier: Apache-2.0
#include "overlay/core/base/topic_table.hpp"

#include "overlay/core/base/topic_state.hpp"

#include <algorithm>
#include <functional>
#include <utility>

namespace boato {

TopicTable::TopicTable(PeerContext& peer) : peer_{peer} {}

TopicTable::~TopicTable() = default;

TopicState* TopicTable::find(TopicTag tag) const {
  const auto at = std::ranges::lower_bound(topics_, tag, {}, [](const auto& t) { return t->tag; });
  return at != topics_.end() && (*at)->tag == tag ? at->get() : nullptr;
}

TopicState& TopicTable::insert(const TopicRecord& record, TopicState* ordered) {
  const auto at = std::ranges::lower_bound(topics_, record.tag, {}, [](const auto& t) { return t->tag; });
  TopicSlot slot{slots_};
  if (free_slots_.empty()) {
    ++slots_;
  } else {
    slot = free_slots_.back();
    free_slots_.pop_back();
  }
  const TopicState::World world{peer_.config, peer_.self,  peer_.links, peer_.records,         peer_.slabs,
                                peer_.cache,  peer_.casts, peer_.holds, peer_.isolated_until()};
  return **topics_.insert(
      at, std::make_unique<TopicState>(world, record, slot, peer_.rng.fork("topic"), ordered));
}

void TopicTable::erase(TopicState& topic) {
  peer_.cache.forget(topic.slot);
  free_slots_.push_back(topic.slot);
  topics_.erase(std::ranges::find(topics_, &topic, &std::unique_ptr<TopicState>::get));
}

bool TopicTable::ready(TopicTag tag) const {
  const TopicState* topic = find(tag);
  if (!topic) return false;
  if (topic->outside) return topic->multicast.caster().entry().has_value();
  if (topic->ordering && topic->ordering->unaware_until != never && topic->delivers()) return false;
  return topic->started && topic->roster.ready() && (!topic->wants_events() || topic->multicast.started()) &&
         (!topic->ordering || topic->ordering->channel->multicast.started());
}

void TopicTable::reschedule(Time now, TopicState& topic) {
  if (const std::uint64_t activity = topic.activity(); topic.started && activity != topic.active_at) {
    topic.active_at = activity;
    peer_.reconciler.on_change(now);
  }
  const Time at = topic.next_deadline();
  if (at >= topic.queued) return;
  topic.queued = at;
  timers_.push_back({at, topic.tag});
  std::ranges::push_heap(timers_, std::greater{});
}

TopicState* TopicTable::pop_due(Time now) {
  while (!timers_.empty() && timers_.front().at <= now) {
    const Timer timer = timers_.front();
    std::ranges::pop_heap(timers_, std::greater{});
    timers_.pop_back();
    TopicState* topic = find(timer.topic);
    if (!topic || topic->queued != timer.at) continue;
    topic->queued = never;
    return topic;
  }
  return nullptr;
}

void TopicTable::schedule_sequencer(TopicState& topic) {
  if (!topic.voter() || std::exchange(topic.ordering->due, true)) return;
  due_sequencers_.push_back(topic.tag);
}

void TopicTable::check_invariants() const {
  for (const auto& topic : topics_) {
    topic->roster.check_invariants();
    topic->streams.check_invariants();
    topic->delivery.check_invariants();
    for (const auto& reader : topic->number_readers) reader->check_invariants();
    topic->multicast.check_invariants();
    if (topic->replication) topic->replication->check_invariants();
    for (const auto& reading : topic->readings)
      if (reading->takes()) reading->reader.check_invariants();
    BOATO_CHECK(topic->queued <= topic->next_deadline());
  }
}

}  // namespace boato
