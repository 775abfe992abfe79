// SPDX-License-Identifier: Apache-2.0
// Signs an outbox's batch again for a restored topic or a new identity.
#pragma once

#include "overlay/base/slab.hpp"
#include "overlay/core/outbox/outbox_record.hpp"
#include "overlay/effects/self.hpp"

namespace boato {

// The events of `stored` after the move's base, under their new IDs. An event whose ID changes gets the old
// one as $origin, if its attributes leave room. Equal arguments give equal bytes, so a batch that is sent
// again after a restart is a repeat.
[[nodiscard]] EventRef sign_moved(const Self& self, const TopicId& destination, const StreamMove& move,
                                  const EventRef& stored, SlabPool& slabs);

}  // namespace boato
