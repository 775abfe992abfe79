// SPDX-License-Identifier: Apache-2.0
// ReplayReaders opens a history reader for each LogReplay of a feed, and closes it afterwards. A reader
// pauses while its subscription's queue is half full. Loop thread only.
#pragma once

#include "node/engine/topics/dispatcher.hpp"

#include <vector>

namespace boato {

class ReplayReaders {
 public:
  ReplayReaders(PeerCore& core, const SubscriptionTable& subscriptions, Dispatcher& dispatcher)
      : core_{core}, subscriptions_{subscriptions}, dispatcher_{dispatcher} {}

  // Returns true if the core may have new effects.
  bool process_pending(Time now);
  // The topic has another log now, or none. Its replays end with gaps.
  void abandon(TopicTag topic);
  // Call this before the feed is destroyed.
  void forget(Time now, const Feed& feed);

 private:
  struct OpenReader {
    Feed* feed;
    TopicTag topic;
    ReaderId id;
    bool has_room = true;
  };

  // False: the replay cannot be read.
  bool start(Time now, Feed& feed, LogReplay& replay);

  PeerCore& core_;
  const SubscriptionTable& subscriptions_;
  Dispatcher& dispatcher_;
  std::vector<OpenReader> readers_;
};

}  // namespace boato
