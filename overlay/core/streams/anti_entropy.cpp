// SPDX-License-Identifier: Apache-2.0
#include "overlay/core/streams/anti_entropy.hpp"

#include "overlay/core/base/topic_state.hpp"

#include <algorithm>

namespace boato {

void AntiEntropy::on_link_up(const LinkInfo& link) {
  if (link.dialed) peer_.reconciler.begin(link, wire::Compared::streams, shared_topics(link.peer), peer_.fx);
}

void AntiEntropy::on(Time now, const LinkInfo& from, const wire::Reconcile& message) {
  const auto on_difference = [&](TopicTag tag, wire::Compared what) {
    TopicState* topic = topics_.edit(tag);
    if (!topic || !topic->role.joined()) return;
    if (what == wire::Compared::streams) topic->multicast.compare(now, from.id, peer_.fx);
    if (what == wire::Compared::rosters) topic->roster().compare(from.id, peer_.fx);
  };
  if (!peer_.reconciler.on(now, from, message, shared_topics(from.peer), peer_.fx, on_difference))
    peer_.reject_malformed(from);
}

void AntiEntropy::on_deadline(Time now) {
  Reconciler& reconciler = peer_.reconciler;
  if (reconciler.next_deadline() > now) return;
  const std::uint64_t round = reconciler.next_round(now);
  const auto has_changed = [&](const TopicState* t) { return topics_.changed_since_round(*t); };
  std::vector<const TopicState*> changed, unchanged;
  for (const auto& topic : topics_.all())
    if (topic->role.joined()) (has_changed(&*topic) ? changed : unchanged).push_back(&*topic);
  const auto& candidates = changed.empty() ? unchanged : changed;
  if (candidates.empty()) return;
  TopicState& picked = topics_.edit(*candidates[reconciler.pick(candidates.size())]);
  const auto partner = picked.multicast.pick_partner(round, peer_.fx);
  const LinkInfo* link = partner ? peer_.links.find(*partner) : nullptr;
  if (!link) return;
  const auto shared = shared_topics(link->peer);
  reconciler.begin(*link, wire::Compared::both, shared, peer_.fx);
  for (const CommonTopic& entry : shared)
    if (const TopicState* covered = topics_.find(entry.topic)) topics_.note_round(*covered);
  if (std::ranges::any_of(changed, has_changed)) reconciler.on_change(now);  // the next round covers the rest
}

std::span<const CommonTopic> AntiEntropy::shared_topics(const PeerId& peer) {
  shared_.clear();
  for (const auto& topic : topics_.all()) {
    if (!topic->role.joined() || !topic->roster().ready()) continue;
    const MemberRecord* member = topic->members().find(peer);
    if (!member) continue;
    const bool streams =
        topic->multicast.comparable() && (topic->is_channel() || member->interest != Interest::nothing);
    shared_.push_back({topic->tag, streams ? topic->streams.digest(topic->multicast.shared_with(peer)) : 0,
                       !topic->is_channel() ? topic->members().digest() : 0});
  }
  return shared_;
}

}  // namespace boato
