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
    TopicState* topic = topics_.find(tag);
    if (!topic || !topic->started) return;
    if (what == wire::Compared::streams) topic->multicast.compare(now, from.id, peer_.fx);
    if (what == wire::Compared::rosters) topic->roster.compare(from.id, peer_.fx);
  };
  if (!peer_.reconciler.on(now, from, message, shared_topics(from.peer), peer_.fx, on_difference))
    peer_.reject_malformed(from);
}

void AntiEntropy::on_deadline(Time now) {
  Reconciler& reconciler = peer_.reconciler;
  if (reconciler.next_deadline() > now) return;
  const std::uint64_t round = reconciler.next_round(now);
  const auto has_changed = [](const TopicState* t) { return t->activity() != t->reconciled_at; };
  std::vector<TopicState*> changed, unchanged;
  for (const auto& topic : topics_.all())
    if (topic->started) (has_changed(topic.get()) ? changed : unchanged).push_back(topic.get());
  const auto& candidates = changed.empty() ? unchanged : changed;
  if (candidates.empty()) return;
  const auto partner =
      candidates[reconciler.pick(candidates.size())]->multicast.pick_partner(round, peer_.fx);
  const LinkInfo* link = partner ? peer_.links.find(*partner) : nullptr;
  if (!link) return;
  const auto shared = shared_topics(link->peer);
  reconciler.begin(*link, wire::Compared::both, shared, peer_.fx);
  for (const CommonTopic& entry : shared)
    if (TopicState* covered = topics_.find(entry.topic)) covered->reconciled_at = covered->activity();
  if (std::ranges::any_of(changed, has_changed)) reconciler.on_change(now);  // the next round covers the rest
}

std::span<const CommonTopic> AntiEntropy::shared_topics(const PeerId& peer) {
  shared_.clear();
  for (const auto& topic : topics_.all()) {
    if (!topic->started || !topic->roster.ready()) continue;
    const MemberRecord* member = topic->roster.roster().find(peer);
    if (!member) continue;
    const bool streams =
        topic->multicast.comparable() && (topic->numbers || member->interest != Interest::nothing);
    shared_.push_back({topic->tag, streams ? topic->streams.digest(topic->multicast.shared_with(peer)) : 0,
                       topic->own_roster ? topic->roster.roster().digest() : 0});
  }
  return shared_;
}

}  // namespace boato
