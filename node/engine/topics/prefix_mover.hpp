// SPDX-License-Identifier: Apache-2.0
// PrefixMover handles names that were in use before a prefix topic took them over. Loop thread only.
//
// Publishers move to the prefix topic at once. Subscribers also keep receiving the name's implicit topic,
// because a publisher that does not know the prefix topic yet still sends there.
#pragma once

#include "node/engine/topics/late_events.hpp"
#include "node/engine/topics/subscription_table.hpp"

namespace boato {

class PrefixMover {
 public:
  PrefixMover(PeerCore& core, HandleTable& handles, SubscriptionTable& subscriptions)
      : core_{core}, handles_{handles}, subscriptions_{subscriptions} {}

  // Gives a successor to every handle whose name has another carrier now.
  void move_handles(Time now);
  // Call it in every turn.
  void advance() { late_.advance(); }
  // Attaches the feed of one name to the implicit topic that a prefix topic shadows, if there is one.
  void follow_shadowed(Time now, Feed& feed);
  void leave_shadowed(Time now, Feed& feed);

 private:
  PeerCore& core_;
  HandleTable& handles_;
  SubscriptionTable& subscriptions_;
  LateEvents late_{core_, handles_};
};

}  // namespace boato
