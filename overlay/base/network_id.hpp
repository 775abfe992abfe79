// SPDX-License-Identifier: Apache-2.0
// The id of a network, which every handshake and signature covers.
#pragma once

#include "overlay/base/crypto.hpp"

#include <string_view>

namespace boato {

[[nodiscard]] inline NetworkId network_id(const Crypto& crypto, std::string_view name) {
  return NetworkId{crypto.hash(personal("boato/1 network"), std::array{bytes(name)}).raw};
}

}  // namespace boato
