// SPDX-License-Identifier: Apache-2.0
// A preview brings events of an unreliable topic to a receiver before their batch is signed. It is a flat
// batch whose signature has all bits set. Only the publisher's own link attests it, so nobody forwards it.
#pragma once

#include "overlay/wire/batch.hpp"
#include "overlay/wire/records.hpp"

#include <algorithm>

namespace boato::wire {

// Peers with this flag take previews.
inline constexpr std::uint32_t flag_previews = flag_joins;
inline constexpr std::uint8_t preview_signature_byte = 0xff;
// A publisher previews at most so many bytes of events at once.
inline constexpr std::size_t preview_bytes_max = 1280;

[[nodiscard]] inline bool is_preview(const BatchView& batch) {
  return std::ranges::all_of(batch.signature,
                             [](std::uint8_t byte) { return byte == preview_signature_byte; });
}

}  // namespace boato::wire
