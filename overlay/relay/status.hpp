// SPDX-License-Identifier: Apache-2.0
// What the relay module reports for diagnosis.
#pragma once

#include <cstddef>

namespace boato {

// What a peer carries for others at the moment.
struct RelayLoad {
  std::size_t circuits = 0;
  std::size_t buffered_bytes = 0;
};

}  // namespace boato
