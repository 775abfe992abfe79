// SPDX-License-Identifier: Apache-2.0
#include "overlay/core/streams/anti_entropy.hpp"

#include "overlay/core/base/topic_state.hpp"
#include "overlay/roster/roster_machine.hpp"

#include <algorithm>

namespace boato {

void AntiEntropy::on_link_up(const LinkInfo& link) {
  if (link.dialed) peer_.reconciler.begin(link, wire::Compared::streams, shared_.with(link.peer), peer_.fx);
}

void AntiEntropy::on(Time now, const LinkInfo& from, const wire::Reconcile& message) {
  const auto on_difference = [&](TopicTag tag, wire::Compared what) {
    TopicState* topic = topics_.edit(tag);
    if (!topic || !topic->role.joined()) return;
    if (what == wire::Compared::streams) topic->multicast.compare(now, from.id, peer_.fx);
    if (what == wire::Compared::rosters) topic->roster().compare(from.id, peer_.fx);
  };
  if (!peer_.reconciler.on(now, from, message, shared_.with(from.peer), peer_.fx, on_difference))
    peer_.reject_malformed(from);
}

void AntiEntropy::on_deadline(Time now) {
  Reconciler& reconciler = peer_.reconciler;
  if (reconciler.next_deadline() > now) return;
  const std::uint64_t round = reconciler.next_round(now);
  find_changed();
  const TopicState* topic = pick_topic();
  if (!topic) return;
  TopicState& picked = topics_.edit(*topic);
  const auto partner = picked.multicast.pick_partner(round, peer_.fx);
  const LinkInfo* link = partner ? peer_.links.find(*partner) : nullptr;
  if (!link) return;
  const auto shared = shared_.with(link->peer);
  reconciler.begin(*link, wire::Compared::both, shared, peer_.fx);
  std::erase_if(changed_, [&](TopicTag tag) {
    const bool is_covered = std::ranges::binary_search(shared, tag, {}, &CommonTopic::topic);
    if (is_covered) topics_.note_round(*topics_.find(tag));
    return is_covered;
  });
  if (!changed_.empty()) reconciler.on_change(now);  // the next round covers the rest
}

void AntiEntropy::find_changed() {
  for (const TopicState* topic : topics_.edited_since(seen_edits_)) {
    changed_.insert(topic->tag);
    if (topic->ordering) changed_.insert(topic->channel().tag);
  }
  std::erase_if(changed_, [&](TopicTag tag) {
    const TopicState* topic = topics_.find(tag);
    return !topic || !topic->role.joined() || !topics_.changed_since_round(*topic);
  });
}

const TopicState* AntiEntropy::pick_topic() {
  Reconciler& reconciler = peer_.reconciler;
  if (!changed_.empty())
    return topics_.find(
        *std::next(changed_.begin(), static_cast<std::ptrdiff_t>(reconciler.pick(changed_.size()))));
  const auto& all = topics_.all();
  const auto is_joined = [](const Owned<TopicState>& topic) { return topic->role.joined(); };
  if (std::ranges::none_of(all, is_joined)) return nullptr;
  for (;;)
    if (const auto& topic = all[reconciler.pick(all.size())]; is_joined(topic)) return &*topic;
}

}  // namespace boato
