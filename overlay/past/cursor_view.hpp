// SPDX-License-Identifier: Apache-2.0
// A durable cursor at one replica, for status output.
#pragma once

#include "overlay/base/strong.hpp"

#include <cstdint>
#include <string>

namespace boato {

struct CursorView {
  std::string name;
  PeerId owner;
  std::uint64_t behind = 0;  // the number of stored events after the cursor
};

}  // namespace boato
