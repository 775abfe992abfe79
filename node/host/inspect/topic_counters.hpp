// SPDX-License-Identifier: Apache-2.0
// Counts received and delivered events by topic, with a bounded number of labels. No series falls, and each
// event is in one series. Loop thread only.
#pragma once

#include <boato/peer.hpp>

#include "overlay/core/inspect/topic_view.hpp"

#include <map>
#include <span>
#include <string>
#include <vector>

namespace boato {

// A free label goes to the topic with the most new events, which keeps it while it is open. The other topics
// share the label "other", and so does a topic of that name.
class TopicCounters {
 public:
  static constexpr std::size_t labels_max = 100;

  // `topics` are the open topics.
  void add_to(std::span<const TopicView> topics, std::vector<Metric>& out);

 private:
  struct Events {
    std::uint64_t received = 0, delivered = 0;
    [[nodiscard]] std::uint64_t sum() const { return received + delivered; }
    void add(const Events& more) {
      received += more.received;
      delivered += more.delivered;
    }
  };
  using ByName = std::map<std::string, Events>;

  [[nodiscard]] ByName take_new_events(std::span<const TopicView> topics);
  void assign_labels(const ByName& fresh);

  std::map<TopicTag, Events> counted_;
  ByName labelled_;
  Events other_;
};

}  // namespace boato
