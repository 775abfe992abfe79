// SPDX-License-Identifier: Apache-2.0
// Topics that share the order of a domain, as the application sees them: each has a handle and subscriptions
// of its own, while the core knows the one topic that carries the events of all.
#include "node/host/topics/local_topics.hpp"
#include "overlay/base/text.hpp"
#include "overlay/interest/topic_interest.hpp"

#include <algorithm>

namespace boato {

// Patterns take what is published in the next topic of a domain from its first event on: news of the topic
// itself may be slower.
void LocalTopics::attach_patterns(Topic& topic) {
  const bool domain = core_.domains().has(*topic.name);
  for (const auto& feed : feeds_)
    if (feed->wildcard() && (domain || pattern_takes(feed->subscription().pattern(), *topic.name)))
      attach(topic, *feed);
}

std::shared_ptr<const Predicate> LocalTopics::part_of(const Topic& topic, const Feed& feed) const {
  const std::string& pattern = feed.subscription().pattern();
  if (pattern == *topic.name || !core_.domains().has(*topic.name)) return nullptr;
  return std::make_shared<const Predicate>(topic_interest(pattern, feed.predicate()));
}

const TopicHandle* LocalTopics::open_handle(const Topic& topic, std::string_view name) {
  if (!topic.handle) return nullptr;
  if (*topic.name == name) return topic.handle.get();
  const auto other =
      std::ranges::find_if(topic.others, [&](const auto& o) { return o.second->name == name; });
  return other == topic.others.end() ? nullptr : other->second.get();
}

std::shared_ptr<TopicHandle> LocalTopics::handle_of(Topic& topic, const std::string& name) const {
  if (name == *topic.name) return topic.handle;
  const auto known =
      std::ranges::find_if(topic.others, [&](const auto& o) { return o.second->name == name; });
  if (known != topic.others.end()) return known->second;
  const TopicHandle& whole = *topic.handle;
  auto handle = std::make_shared<TopicHandle>();
  handle->peer = whole.peer;
  handle->tag = whole.tag;
  handle->name = name;
  handle->contract = whole.contract;
  handle->contract.domain = whole.name;
  handle->replicas = whole.replicas;
  handle->outbox = whole.outbox;
  handle->receipts = whole.receipts;
  const TopicRecord* record = core_.directory().find(name);
  handle->life = record ? record->life : 0;
  topic.others.emplace_back(record ? record->tag : whole.tag, handle);
  return handle;
}

// What was published in a topic that was deleted stays in its domain, but never comes back into its
// successor.
void LocalTopics::mark_former(SharedBatch& batch) const {
  std::string_view name;
  const TopicRecord* record = nullptr;
  for (std::size_t i = 0; i < batch.topics.size(); ++i) {
    const wire::EventTopic& topic = batch.topics[i];
    if (topic.name.empty()) continue;
    if (topic.name != name) record = core_.directory().find(topic.name);
    name = topic.name;
    batch.former[i] = record && record->life != topic.life;
  }
}

// Deleted, or another founding won: the domain goes on without them. Who subscribed follows the name.
void LocalTopics::leave_gone(Time now) {
  if (gone_.empty()) return;
  for (const auto& [tag, why] : std::exchange(gone_, {})) {
    for (const auto& topic : topics_)
      std::erase_if(topic->others, [&](const auto& other) {
        if (other.first == tag) other.second->gone = true;
        return other.first == tag;
      });
    for (const auto& feed : feeds_) {
      if (feed->wildcard() || !feed->opened || feed->named != tag) continue;
      Status status;
      status.kind = Status::Kind::topic_refused;
      status.detail = why;
      put(*feed, std::move(status));
      if (feed->reader != ReaderId{}) end_reader(now, *feed);
      if (Topic* topic = find(feed->topic)) {
        std::erase_if(topic->feeds, [&](const Taker& taker) { return taker.feed == feed.get(); });
        want_anew(*topic);
      }
      std::erase_if(awaited_, [&](const Awaited& a) { return a.feed == feed.get(); });
      feed->opened = false;
      core_.close_topic(now, feed->topic, Use::subscribe, feed->order());
      Pending pending;
      pending.name = feed->subscription().pattern();
      pending.feed = feed.get();
      pending.until = never;
      pending.since = now;
      pending_.push_back(std::move(pending));
    }
  }
  forget_unused();
}

}  // namespace boato
