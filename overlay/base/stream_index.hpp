// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "overlay/base/strong.hpp"

namespace boato {

// One stream inside its topic's StreamSet: dense, stable while the stream is open, reused after it was
// retired. Never on the wire.
using StreamIndex = Strong<struct StreamIndexTag, std::uint32_t>;

}  // namespace boato
