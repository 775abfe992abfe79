// SPDX-License-Identifier: Apache-2.0
// Flow control from subscribers to a publisher that has asked to wait for them.
// The publisher marks its stream after each MiB, and sends the mark to every receiver. A receiver confirms a
// mark when its subscriptions have queued the events up to it. The publisher stops at four open marks. The
// events in between are far fewer than a cache holds, so a slow subscriber can always catch up.
#pragma once

#include "overlay/peer_core.hpp"

#include <deque>
#include <functional>
#include <map>
#include <set>

namespace boato {

class Pacer {
 public:
  // `lags` says whether a local subscription of the topic is behind.
  Pacer(PeerCore& core, std::function<bool(TopicTag)> lags) : core_{core}, lags_{std::move(lags)} {}

  // Call it for each batch that waits for slow subscribers.
  void on_published(Time now, TopicTag topic, Seq last, std::size_t bytes);
  [[nodiscard]] bool has_room(TopicTag topic) const;

  // For the service `pacing`. False: the message is malformed.
  bool on_message(Time now, const DirectMessage& message);
  // Call it in every loop iteration, and at least ten times a second. True: the core may have effects.
  bool step(Time now);

 private:
  struct Window {
    std::deque<Seq> marks;
    std::size_t unmarked_bytes = 0;
    std::map<PeerId, Seq> confirmed;
    Time repeat_at{};
  };
  // The marks of one publisher that this peer has not confirmed.
  struct Questions {
    std::set<Seq> marks;
    Seq received;
    Time progress_at{};
  };

  // The receivers that have not confirmed the mark.
  [[nodiscard]] std::vector<PeerId> awaited(TopicTag topic, const Window& window, Seq mark) const;
  void send(Time now, const PeerId& to, TopicTag topic, bool confirms, Seq mark);
  void advance(Time now, TopicTag topic, Window& window);
  void answer(Time now, TopicTag topic, const StreamKey& publisher, Questions& questions);

  PeerCore& core_;
  std::function<bool(TopicTag)> lags_;
  std::map<TopicTag, Window> windows_;
  std::map<std::pair<TopicTag, StreamKey>, Questions> questions_;
};

}  // namespace boato
