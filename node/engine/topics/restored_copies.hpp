// SPDX-License-Identifier: Apache-2.0
// Keeps the events that a restore publishes again from the plain subscriptions of a device.
//
// A device can run through a restore. It has had those events, or they are older than its subscription, and
// they may be commands. The subscription has got a gap with a period when its topic was replaced.
#pragma once

#include "overlay/base/strong.hpp"

namespace boato {

class PeerCore;
struct SharedBatch;

// Fills `batch.restored` on a device.
void mark_restored_copies(const PeerCore& core, TopicTag topic, SharedBatch& batch);
// Also marks the copies that LateEvents has put into a prefix topic, because a plain subscription gets the
// originals. In a uniform or totally ordered topic it must get every event.
void mark_copies_of_implicit_events(const PeerCore& core, TopicTag topic, SharedBatch& batch);

}  // namespace boato
