// SPDX-License-Identifier: Apache-2.0
// A request or a reply travels as a batch of one event without a signature. The link authenticates it.
#pragma once

#include "overlay/wire/batch.hpp"

#include <cstddef>
#include <vector>

namespace boato {

// The event's flags and expiry are not encoded. `id.seq` must not be 0.
[[nodiscard]] std::vector<std::byte> encode_unsigned_event(const EventId& id, const wire::EventView& event);

// Errors: too_large (the payload), bad_name (malformed, or it names another publisher).
[[nodiscard]] Result<void, Errc> check_unsigned_event(Bytes batch, const PeerId& sender,
                                                      std::size_t payload_max);

}  // namespace boato
