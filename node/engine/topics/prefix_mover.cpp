// SPDX-License-Identifier: Apache-2.0
#include "node/engine/topics/prefix_mover.hpp"

#include "overlay/membership/directory.hpp"
#include "overlay/membership/domains.hpp"
#include "overlay/peer_core.hpp"

#include <utility>

namespace boato {

void PrefixMover::move_handles(Time now) {
  for (const auto& handle : handles_.all()) {
    const TopicRecord* carrier = core_.domains().carrier(handle->name);
    if (!carrier || carrier->tag == handle->tag) continue;
    const TopicTag tag = carrier->tag;
    const std::string carrier_name = carrier->name;
    if (!handles_.find(tag) && handles_.open(now, handle->name, std::nullopt, handle->peer))
      subscriptions_.ensure_route(tag, carrier_name);
    auto successor = handles_.find(tag) ? handles_.acquire(tag, handle->name) : nullptr;
    const TopicRecord* shadowed = core_.domains().shadowed(handle->name);
    if (const TopicRecord* prefix = core_.directory().find(tag);
        successor && prefix && !prefix->replicas.empty() && shadowed && shadowed->tag == handle->tag &&
        !late_.is_moving(handle->tag))
      late_.begin(handle, successor, *prefix);
    handles_.supersede(handle, std::move(successor));
  }
}

void PrefixMover::follow_shadowed(Time now, Feed& feed) {
  const std::string& name = feed.subscription().pattern();
  const bool follows = !feed.subscription().reads_past() && !feed.optimistic();
  const TopicRecord* record = follows ? core_.domains().shadowed(name) : nullptr;
  const TopicTag tag = record ? record->tag : TopicTag{};
  if (tag == feed.shadowed) return;
  leave_shadowed(now, feed);
  if (!record) return;
  Taking taking;
  taking.order = feed.order();
  taking.from_first_event = feed.opened;  // the record has arrived after the subscription
  if (!core_.open_shadowed(now, name, taking)) return;
  feed.shadowed = tag;
  subscriptions_.ensure_route(tag, name);
  subscriptions_.attach(tag, feed);
}

void PrefixMover::leave_shadowed(Time now, Feed& feed) {
  const TopicTag tag = std::exchange(feed.shadowed, {});
  if (tag == TopicTag{}) return;
  if (!feed.opened || feed.topic != tag) subscriptions_.detach(tag, feed);
  core_.close_topic(now, tag, Use::subscribe, feed.order());
}

}  // namespace boato
