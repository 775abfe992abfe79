// SPDX-License-Identifier: Apache-2.0
#include "overlay/core/streams/shared_topics.hpp"

#include "overlay/core/base/topic_state.hpp"
#include "overlay/roster/roster_machine.hpp"

#include <algorithm>

namespace boato {

std::optional<CommonTopic> SharedTopics::describe(const TopicState& topic, const PeerId& peer) {
  if (!topic.role.joined() || !topic.roster().ready()) return std::nullopt;
  const MemberRecord* member = topic.members().find(peer);
  if (!member || topic.members().is_leaf(*member) || topic.roster().has_sponsor()) return std::nullopt;
  const bool streams =
      topic.multicast.comparable() &&
      (topic.is_channel() ? topic.members().listens(*member) &&
                                topic.application_topic().ordering->poll.mode != NumberPoll::Mode::on
                          : member->interest != Interest::nothing);
  return CommonTopic{topic.tag, streams ? topic.streams.digest(topic.multicast.shared_with(peer)) : 0,
                     !topic.is_channel() ? topic.members().digest() : 0};
}

void SharedTopics::update(List& list, const TopicState& topic, const PeerId& peer) {
  auto at = std::ranges::lower_bound(list.topics, topic.tag, {}, &CommonTopic::topic);
  const bool is_listed = at != list.topics.end() && at->topic == topic.tag;
  const std::optional<CommonTopic> shared = describe(topic, peer);
  if (shared && is_listed)
    *at = *shared;
  else if (shared)
    list.topics.insert(at, *shared);
  else if (is_listed)
    list.topics.erase(at);
}

std::span<const CommonTopic> SharedTopics::with(const PeerId& peer) {
  // A list per link is not worth its memory if there are few topics.
  constexpr std::size_t few_topics = 16;
  std::erase_if(
      lists_, [&](const auto& entry) { return topics_.count() <= few_topics || !links_.find(entry.first); });
  List& list = lists_[peer];
  const std::vector<const TopicState*> edited = topics_.edited_since(list.seen_edits);
  if (std::exchange(list.seen_erased, topics_.erased()) != topics_.erased() ||
      4 * edited.size() > topics_.count()) {
    list.topics.clear();
    for (const auto& topic : topics_.all())
      if (const auto shared = describe(*topic, peer)) list.topics.push_back(*shared);
    return list.topics;
  }
  for (const TopicState* topic : edited) {
    update(list, *topic, peer);
    if (topic->ordering) update(list, topic->channel(), peer);
  }
  return list.topics;
}

}  // namespace boato
