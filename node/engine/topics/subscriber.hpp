// SPDX-License-Identifier: Apache-2.0
// A feed that is attached to a topic.
#pragma once

#include "node/engine/delivery/feed.hpp"

#include <memory>

namespace boato {

struct TopicSubscriber {
  Feed* feed;
  Order order;                                     // the order in which the feed receives this topic
  std::shared_ptr<const Predicate> domain_filter;  // see SubscriptionTable::domain_filter
  // True for a pattern that is attached to a domain but matches none of the domain's topics yet.
  bool provisional;
  bool on_disk;  // the topic is

  [[nodiscard]] FeedTopic reads(TopicTag tag) const { return {tag, order, on_disk}; }
  // Null matches all events.
  [[nodiscard]] const Predicate* filter() const {
    return domain_filter ? domain_filter.get() : feed->predicate();
  }
};

}  // namespace boato
