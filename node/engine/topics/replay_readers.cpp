// SPDX-License-Identifier: Apache-2.0
#include "node/engine/topics/replay_readers.hpp"

#include "overlay/peer_core.hpp"

#include <algorithm>

namespace boato {

bool ReplayReaders::process_pending(Time now) {
  if (readers_.empty() && dispatcher_.replaying().empty()) return false;
  for (Feed* feed : std::vector{dispatcher_.replaying()}) {
    std::vector<TopicTag> unreadable;
    for (auto& [topic, replay] : feed->replays())
      if (!start(now, *feed, replay)) unreadable.push_back(topic);
    for (const TopicTag topic : unreadable) feed->abandon_replay(topic);
    if (!unreadable.empty()) dispatcher_.mark_for_wake(*feed);
  }
  std::erase_if(readers_, [&](const OpenReader& reader) {
    if (reader.feed->replays_with(reader.topic, reader.id)) return false;
    core_.close_reader(now, reader.topic, reader.id);
    return true;
  });
  for (OpenReader& reader : readers_) {
    const bool has_room = reader.feed->subscription().begin_refill();
    if (std::exchange(reader.has_room, has_room) != has_room)
      core_.set_room(now, reader.topic, reader.id, has_room);
  }
  return true;
}

bool ReplayReaders::start(Time now, Feed& feed, LogReplay& replay) {
  const TopicTag topic = replay.topic().tag;
  const SubscriptionTable::Route* route = subscriptions_.find_route(topic);
  if (!route) return false;
  const auto subscriber = std::ranges::find(route->subscribers, &feed, &SubscriptionTable::Subscriber::feed);
  if (subscriber == route->subscribers.end()) return false;
  if (replay.reader() != ReaderId{}) return true;
  const Predicate* filter = subscriber->filter();
  const auto reader =
      core_.open_replay(now, topic, replay.missing(), filter ? filter->text() : std::string{});
  if (!reader) return reader.error() == Errc::too_large;  // another reader will end
  replay.set_reader(*reader);
  readers_.push_back({&feed, topic, *reader});
  return true;
}

void ReplayReaders::abandon(TopicTag topic) {
  for (Feed* feed : std::vector{dispatcher_.replaying()}) {
    feed->abandon_replay(topic);
    dispatcher_.mark_for_wake(*feed);
  }
}

void ReplayReaders::forget(Time now, const Feed& feed) {
  std::erase_if(readers_, [&](const OpenReader& reader) {
    if (reader.feed == &feed) core_.close_reader(now, reader.topic, reader.id);
    return reader.feed == &feed;
  });
}

}  // namespace boato
