// SPDX-License-Identifier: Apache-2.0
// The signed record that a peer presents in a handshake.
#pragma once

#include "overlay/effects/self.hpp"

#include <cstdint>
#include <vector>

namespace boato {

[[nodiscard]] std::vector<std::byte> sign_peer_record(const Self& self, const wire::AddressList& addresses,
                                                      std::uint64_t version);
// For a link without the network key. It has only the flags.
[[nodiscard]] std::vector<std::byte> sign_anonymous_record(const Self& self);

}  // namespace boato
