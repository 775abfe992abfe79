// SPDX-License-Identifier: Apache-2.0
#include "node/host/inspect/topic_counters.hpp"

#include <algorithm>

namespace boato {
namespace {

constexpr const char* shared_topic_label = "other";

}  // namespace

TopicCounters::ByName TopicCounters::take_new_events(std::span<const TopicView> topics) {
  // A topic that is opened again counts from 0.
  const auto since = [](std::uint64_t before, std::uint64_t now) {
    return now >= before ? now - before : now;
  };
  ByName fresh;
  std::map<TopicTag, Events> counted;
  for (const TopicView& topic : topics) {
    const Events before = counted_[topic.tag];
    fresh[topic.name].add({since(before.received, topic.received), since(before.delivered, topic.delivered)});
    counted[topic.tag] = {topic.received, topic.delivered};
  }
  counted_ = std::move(counted);
  return fresh;
}

void TopicCounters::assign_labels(const ByName& fresh) {
  std::erase_if(labelled_,
                [&](const auto& label) { return label.second.sum() == 0 || !fresh.contains(label.first); });
  std::vector<const ByName::value_type*> candidates;
  for (const auto& topic : fresh)
    if (topic.first != shared_topic_label) candidates.push_back(&topic);
  std::ranges::stable_sort(candidates, std::greater{}, [](const auto* topic) { return topic->second.sum(); });
  for (const auto* topic : candidates)
    if (labelled_.size() < labels_max) labelled_.try_emplace(topic->first);
}

void TopicCounters::add_to(std::span<const TopicView> topics, std::vector<Metric>& out) {
  const ByName fresh = take_new_events(topics);
  assign_labels(fresh);
  for (const auto& [name, events] : fresh) {
    const auto label = labelled_.find(name);
    (label == labelled_.end() ? other_ : label->second).add(events);
  }
  const auto add = [&](const std::string& topic, const Events& events) {
    out.push_back({"boato_events_received_total", {{"topic", topic}}, static_cast<double>(events.received)});
    out.push_back(
        {"boato_events_delivered_total", {{"topic", topic}}, static_cast<double>(events.delivered)});
  };
  for (const auto& [name, events] : labelled_) add(name, events);
  add(shared_topic_label, other_);
}

}  // namespace boato
