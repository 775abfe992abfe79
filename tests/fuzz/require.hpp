// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdlib>

// The fuzzer reports the input for which a condition fails.
inline void require(bool condition) {
  if (!condition) std::abort();
}
