// SPDX-License-Identifier: Apache-2.0
#include "overlay/core/idle_streams.hpp"

#include "overlay/core/topic_state.hpp"

#include <algorithm>
#include <chrono>
#include <limits>
#include <utility>

namespace boato {
namespace {

constexpr std::size_t ended_buckets = 65536;  // x 8 B

Time last_use(const TopicState& topic) {
  const auto own = topic.streams.find(topic.multicast.own_tag());
  return std::max({topic.opened_at, topic.guest_cast_at, own ? topic.streams.last_change(*own) : Time{}});
}

}  // namespace

std::vector<TopicTag> IdleStreams::release(Time now, std::span<const TopicTag> unused) {
  // A guest outside the roster could not announce where its stream resumes.
  if ((peer_.self.flags & wire::flag_guest) != 0 || peer_.leaving) return {};
  std::vector<std::pair<Time, TopicTag>> idle;
  for (const TopicTag tag : unused) {
    const TopicState* topic = topics_.find(tag);
    const TopicRecord* record = peer_.directory.find(tag);
    if (topic && record && record->implicit && topic->multicast.untaken() == 0)
      idle.emplace_back(last_use(*topic), tag);
  }
  std::ranges::sort(idle);
  // A crowded peer frees a sixteenth of its table at once, so that it does not search again for each topic.
  const std::size_t keep = topics_.crowded() ? peer_.config.topics_max * 11 / 16 : topics_.all().size();
  std::vector<TopicTag> tags;
  for (const auto& [since, tag] : idle) {
    const TopicState& topic = *topics_.find(tag);
    const bool early = topics_.all().size() > keep;
    if (now - since < (early ? peer_.config.idle_when_crowded : topic.contract.retain_for)) break;
    if (topic.next_own > Seq{1}) released_[tag] = {Seq{topic.next_own.raw() - 1}, now};
    manager_.close(now, tag, Use::publish, std::nullopt);
    tags.push_back(tag);
  }
  return tags;
}

wire::Resumption IdleStreams::take_resumption(Time now, const TopicState& topic) {
  if (const auto released = released_.extract(topic.tag)) {
    const auto idle = std::chrono::duration_cast<std::chrono::milliseconds>(now - released.mapped().at);
    return {released.mapped().last.raw(), static_cast<std::uint64_t>(idle.count())};
  }
  if (ended_.empty() || !topic.implicit) return {};
  return {ended_[topic.tag.raw() % ended_buckets].raw(), std::numeric_limits<std::uint64_t>::max()};
}

void IdleStreams::resume(Time now, TopicTag tag) {
  TopicState* topic = topics_.find(tag);
  if (!topic) return;
  const wire::Resumption resumption = take_resumption(now, *topic);
  if (resumption.after == 0 || topic->next_own > Seq{1}) return;
  const Seq after{resumption.after};
  const StreamKey own{peer_.self.id, peer_.self.incarnation};
  const auto place = topic->streams.find_or_add(now, own, StreamSet::Room::reserved);
  if (place.found == StreamSet::Found::known || place.found == StreamSet::Found::added) {
    topic->streams.skip(now, place.index, after);
    topic->delivery.start_at(place.index, after, peer_.fx);
  }
  topic->next_own = next(after);
  if (topic->replication) topic->replication->settling.start_after(after);
  if (topic->replica()) replicas_.start_stream_after(*topic, own, after);
  topic->resumption = resumption;
  if (topic->started) {
    topic->roster.set_own(now, rosters_.own_entry(*topic), peer_.fx);
    rosters_.apply_roster_changes(now, *topic);
  }
  topics_.reschedule(now, *topic);
}

void IdleStreams::fold_ended() {
  std::erase_if(released_, [&](const auto& entry) {
    if (peer_.directory.find(entry.first)) return false;
    ended_.resize(ended_buckets);
    Seq& highest = ended_[entry.first.raw() % ended_buckets];
    highest = std::max(highest, entry.second.last);
    return true;
  });
}

}  // namespace boato
