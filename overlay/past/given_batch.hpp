// SPDX-License-Identifier: Apache-2.0
// Parses and authenticates a batch that a replica gives to a reader.
#pragma once

#include "overlay/effects/effects.hpp"
#include "overlay/effects/link_table.hpp"
#include "overlay/effects/self.hpp"
#include "overlay/wire/batch.hpp"
#include "overlay/wire/past_messages.hpp"
#include "overlay/wire/placeholder.hpp"

#include <optional>

namespace boato {

// Returns nothing for a malformed or forged batch. The signature is not checked again for a batch of a
// verified frame, of this peer's own store or of the sender itself. A placeholder has no signature.
// An unsigned batch is valid only in an unsigned topic.
[[nodiscard]] inline std::optional<wire::BatchView> parse_given_batch(const Self& self, const TopicId& topic,
                                                                      Signing signing, const LinkInfo& from,
                                                                      const wire::PastGive& give,
                                                                      const EventRef& body, Effects& fx) {
  const auto batch = wire::parse_batch(body.bytes(), wire::payload_bytes_limit);
  if (!batch || !wire::suits(*batch, signing)) return std::nullopt;
  if (!batch->is_unsigned() && !give.is_verified && from.id != LinkId{} && from.peer != batch->publisher &&
      !wire::is_placeholder(*batch)) {
    fx.count(Counter::signatures_checked);
    if (!wire::signature_holds(*self.crypto, self.network, topic, *batch)) return std::nullopt;
  }
  return *batch;
}

}  // namespace boato
