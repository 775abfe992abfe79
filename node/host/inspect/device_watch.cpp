// SPDX-License-Identifier: Apache-2.0
#include "node/host/inspect/device_watch.hpp"

#include <algorithm>

namespace boato {

void DeviceWatch::update(Time now) {
  if ((core_.self().flags & (wire::flag_leaf | wire::flag_outbox)) == 0) return;
  if (now < log_at_) return;
  log_at_ = now + std::chrono::seconds{5};
  for (const OutboxTopic& topic : outbox(now)) {
    const OutboxTopic before = std::exchange(logged_[topic.topic], topic);
    if (topic.dropped > before.dropped)
      log_.write("outbox.dropped",
                 {.level = "warn", .topic = topic.topic, .n = topic.dropped - before.dropped});
    if (!topic.obstacle.empty() && topic.obstacle != before.obstacle)
      log_.write("outbox.stuck",
                 {.level = "error", .topic = topic.topic, .reason = topic.obstacle, .n = topic.events});
  }
}

std::vector<OutboxTopic> DeviceWatch::outbox(Time now) const {
  std::vector<OutboxTopic> topics;
  const std::uint64_t now_us = core_.self().wall_us(now);
  for (OutboxView& view : core_.outbox()) {
    const std::uint64_t age_us = view.oldest_us == 0 ? 0 : now_us - std::min(now_us, view.oldest_us);
    topics.push_back({std::move(view.topic), view.events, view.bytes,
                      Duration{static_cast<Duration::rep>(age_us)}, view.dropped, std::move(view.obstacle)});
  }
  std::ranges::sort(topics, {}, &OutboxTopic::topic);
  return topics;
}

DeviceState DeviceWatch::state(Time now) const {
  DeviceState state{core_.self().is_leaf(), (core_.self().flags & wire::flag_outbox) != 0,
                    core_.is_offline(now)};
  if (const LinkInfo* parent = core_.links().parent())
    state.parent = {parent->peer, network_.name_at(parent->id)};
  for (const LinkId id : core_.leaves())
    if (const LinkInfo* link = core_.links().find(id))
      state.leaves.push_back({link->peer, network_.name_at(id)});
  std::ranges::sort(state.leaves, {}, &NamedPeer::name);
  state.outbox = outbox(now);
  return state;
}

void DeviceWatch::add_metrics(Time now, std::vector<Metric>& out) const {
  const auto add = [&](const char* name, auto value) {
    out.push_back({name, {}, static_cast<double>(value)});
  };
  OutboxTopic sum;
  std::uint64_t stuck = 0;
  for (const OutboxTopic& topic : outbox(now)) {
    sum.events += topic.events;
    sum.bytes += topic.bytes;
    sum.dropped += topic.dropped;
    sum.age = std::max(sum.age, topic.age);
    stuck += topic.obstacle.empty() ? 0 : topic.events;
  }
  add("boato_leaves", core_.leaves().size());
  add("boato_offline", core_.is_offline(now) ? 1 : 0);
  add("boato_outbox_events", sum.events);
  add("boato_outbox_bytes", sum.bytes);
  add("boato_outbox_age_seconds", sum.age / std::chrono::seconds{1});
  add("boato_outbox_stuck_events", stuck);
  add("boato_outbox_dropped_total", sum.dropped);
}

}  // namespace boato
