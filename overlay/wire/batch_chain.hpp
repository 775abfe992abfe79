// SPDX-License-Identifier: Apache-2.0
// A hash chain over the small batches of a stream, so that a reader of stored events checks few signatures.
//
// The first event of a batch has the extra 10: the first 16 bytes of the BLAKE2b hash of the previous batch.
// A forger would need a second preimage. A collision helps only the publisher, which can sign two batches
// anyway. The link is no part of EventExt, so that no peer signs a link that it has copied from another
// event.
#pragma once

#include "overlay/base/slab_rest.hpp"
#include "overlay/wire/batch.hpp"

#include <array>
#include <optional>
#include <span>
#include <vector>

namespace boato::wire {

using ChainLink = std::array<std::byte, 16>;

// A larger batch costs more to hash and copy than its signature costs to check.
inline constexpr std::size_t chained_bytes_max = 4096;

[[nodiscard]] ChainLink link_to(const Crypto& crypto, Bytes batch);

// Copies a batch of at most chained_bytes_max that is not signed yet, and adds the link.
[[nodiscard]] BatchBuilder with_link(const BatchBuilder& batch, const ChainLink& previous, SlabRest& room);

// Splits batches that follow each other without a separator. Empty: one of them is malformed.
[[nodiscard]] std::vector<Bytes> split_batches(Bytes joined);

// The batches whose signatures prove all signed ones of the well-formed `batches`, through the links of each
// stream.
[[nodiscard]] std::vector<BatchView> chain_heads(const Crypto& crypto, std::span<const Bytes> batches);

}  // namespace boato::wire
