// SPDX-License-Identifier: Apache-2.0
#include "overlay/link/link_load.hpp"

#include <algorithm>
#include <functional>

namespace boato {

void LinkLoad::on_frame(TopicTag topic, std::size_t bytes) {
  if (topic == TopicTag{}) return;
  if (const Duration passed = now_ - aged_at_; passed >= RateMeter::window) {
    aged_at_ = now_;
    for (Slot& slot : slots_) slot.weight = passed < 2 * RateMeter::window ? slot.weight / 4 : 0;
  }
  auto slot = std::ranges::find(slots_, topic, &Slot::topic);
  if (slot == slots_.end() && slots_.size() < slots_max) {
    slot = slots_.insert(slot, {topic});
  } else if (slot == slots_.end()) {
    slot = std::ranges::min_element(slots_, {}, &Slot::weight);
    *slot = {topic, slot->weight};
  }
  slot->weight += bytes;
  slot->bytes.add(now_, bytes);
}

std::vector<std::pair<TopicTag, double>> LinkLoad::busiest_topics(Time now) const {
  std::vector<std::pair<TopicTag, double>> topics;
  for (const Slot& slot : slots_)
    if (const double rate = slot.bytes.per_second(now); rate >= 1) topics.emplace_back(slot.topic, rate);
  std::ranges::sort(topics, std::greater{}, &std::pair<TopicTag, double>::second);
  return topics;
}

}  // namespace boato
