// SPDX-License-Identifier: Apache-2.0
// Keeps the events that a restore publishes again from the plain subscriptions of a device.
//
// A device can run through a restore. It has had those events, or they are older than its subscription, and
// they may be commands. The subscription has got a gap with a period when its topic was replaced.
#pragma once

namespace boato {

class PeerCore;
struct Delivery;
struct SharedBatch;

// Marks the copies in the batch as events for other members.
void hide_restored_copies(const PeerCore& core, const Delivery& delivery, SharedBatch& batch);

}  // namespace boato
