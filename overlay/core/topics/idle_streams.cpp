// SPDX-License-Identifier: Apache-2.0
#include "overlay/core/topics/idle_streams.hpp"

#include "overlay/core/base/topic_state.hpp"
#include "overlay/roster/roster_machine.hpp"

#include <algorithm>
#include <utility>

namespace boato {
namespace {

Time last_use(const TopicState& topic) {
  const auto own = topic.streams.find(topic.multicast.own_tag());
  return std::max(
      {topic.opening.at, topic.role.last_guest_batch(), own ? topic.streams.last_change(*own) : Time{}});
}

}  // namespace

std::vector<TopicTag> IdleStreams::release(Time now, std::span<const TopicTag> unused) {
  // A guest outside the roster could not announce where its stream resumes.
  if (((peer_.self.flags & wire::flag_guest) != 0 && !peer_.self.is_leaf()) || peer_.leaving) return {};
  std::vector<std::pair<Time, TopicTag>> idle;
  for (const TopicTag tag : unused) {
    const TopicState* topic = topics_.find(tag);
    const TopicRecord* record = peer_.directory.find(tag);
    if (topic && record && record->implicit && topic->multicast.unacknowledged() == 0)
      idle.emplace_back(last_use(*topic), tag);
  }
  std::ranges::sort(idle);
  // A crowded peer frees a sixteenth of its table at once, so that it does not search again for each topic.
  const std::size_t keep = topics_.crowded() ? peer_.config.topics_max * 11 / 16 : topics_.count();
  std::vector<TopicTag> tags;
  for (const auto& [since, tag] : idle) {
    const TopicState& topic = *topics_.find(tag);
    const bool early = topics_.count() > keep;
    if (now - since < (early ? peer_.config.idle_when_crowded : topic.contract().retain_for)) break;
    manager_.close(now, tag, Use::publish, std::nullopt);
    tags.push_back(tag);
  }
  return tags;
}

void IdleStreams::resume(Time now, TopicTag tag) {
  TopicState* topic = topics_.edit(tag);
  if (!topic) return;
  const wire::Resumption resumption = manager_.stream_ends().take(now, tag, topic->opening.implicit);
  if (resumption.after == 0 || !topic->own_stream.empty()) return;
  manager_.start_own_stream_after(now, *topic, Seq{resumption.after});
  topic->own_stream.note_resumed(resumption);
  if (topic->role.joined()) {
    rosters_.renew_own_entry(now, *topic);
    rosters_.apply_roster_changes(now, *topic);
  }
}

}  // namespace boato
