// SPDX-License-Identifier: Apache-2.0
// Hands the items of a boato subscription to the loop thread.
#pragma once

#include "node/gateway/common/async_peer.hpp"

namespace boato::gateway::mqtt {

// Subscribes, and waits for the status `ready`, or for at most two seconds. It discards the items before that
// status.
Async<Result<Subscription>> subscribe_ready(AsyncPeer& peer, std::string topic, std::string where);

class Feed {
 public:
  // The handler must not destroy the feed.
  Feed(Loop& loop, Subscription subscription, std::function<void(const Item&)> handler);
  Feed(const Feed&) = delete;
  Feed& operator=(const Feed&) = delete;

  // Handles one batch of the items that have arrived. False: there were none.
  bool poll();

 private:
  Subscription subscription_;
  std::function<void(const Item&)> handler_;
  Loop::Handle watch_;
};

}  // namespace boato::gateway::mqtt
