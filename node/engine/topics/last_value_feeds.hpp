// SPDX-License-Identifier: Apache-2.0
// LastValueFeeds serves Start::last in unreliable topics, which have no replicas. It collects the last values
// from the topic's members, and then lets the feed go live. Loop thread only.
#pragma once

#include "node/engine/topics/dispatcher.hpp"
#include "overlay/request/last_value_service.hpp"

#include <cstdint>
#include <vector>

namespace boato {

class LastValueFeeds {
 public:
  LastValueFeeds(PeerCommon& common, PeerCore& core, SubscriptionTable& subscriptions, Dispatcher& dispatcher)
      : common_{common},
        core_{core},
        subscriptions_{subscriptions},
        dispatcher_{dispatcher},
        service_{core} {}

  // Takes over a feed that has just been attached. Returns false if the feed is not of this kind.
  bool start(Feed& feed);
  void forget(const Feed& feed);
  bool on_message(const DirectMessage& message) { return service_.on_message(message); }
  // Returns true if the core may have new effects.
  bool process_pending(Time now);

 private:
  struct Wait {
    Feed* feed = nullptr;
    std::uint64_t query = 0;  // 0 until the topic is ready
  };

  void deliver(Feed& feed, const SubscriptionTable::Route& route, bool incomplete);

  PeerCommon& common_;
  PeerCore& core_;
  SubscriptionTable& subscriptions_;
  Dispatcher& dispatcher_;
  LastValueService service_;
  std::vector<Wait> waits_;
};

}  // namespace boato
